package kubernetes

import (
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// shared caches the Kubernetes object lists that the checks for all brokers share. Each list is fetched once, on first
// use, because a cluster can have thousands of nodes and volume attachments.
type shared struct {
	nodes       func() ([]*corev1.Node, error)
	classes     func() ([]*storagev1.StorageClass, error)
	attachments func() ([]*storagev1.VolumeAttachment, error)
}

func (c *Cluster) newShared(ctx context.Context) shared {
	return shared{
		nodes:       listOnce[corev1.Node](ctx, c, nodes),
		classes:     listOnce[storagev1.StorageClass](ctx, c, storageClasses),
		attachments: listOnce[storagev1.VolumeAttachment](ctx, c, volumeAttachments),
	}
}

func listOnce[T any](ctx context.Context, c *Cluster, of schema.GroupVersionResource) func() ([]*T, error) {
	return sync.OnceValues(func() ([]*T, error) { return list[T](ctx, c.objects.Resource(of), "") })
}
