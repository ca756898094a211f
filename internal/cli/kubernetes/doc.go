// Package kubernetes works with a Kafka cluster's broker pods. It previews the effect of adding a sidecar, changes the
// image of running sidecars without restarting brokers, and forwards a port to a sidecar.
//
// It uses the kubeconfig of the user who runs the command. Preflight creates only dry-run objects, unless it is asked
// to pull the image. UpgradeInPlace runs the image in temporary pods, and changes only the image of the "kraftside"
// init container in running pods. Pods are copied in unstructured form, because this binary's API types may be older
// than the server's. The contents of Secrets are never read.
//
// A Cluster is safe for concurrent use.
package kubernetes
