package workload

import (
	"cmp"
	"context"
	"strconv"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file reads KEDA's ScaledObjects. A workload that KEDA scales must not be scaled by hand. Its HorizontalPodAutoscaler is no
// sure sign of that, because KEDA deletes it for a pause (handlePause in KEDA's ScaledObject controller).

// findScaledObject sets w.scaledObject, or w.kedaErr if the ScaledObjects could not be read.
func (w *Workload) findScaledObject(ctx context.Context) {
	all, err := w.cluster.objects(ctx, scaledObject, w.top.Metadata.Namespace, "", "")
	for _, s := range all {
		if target := s.Spec.ScaleTargetRef; cmp.Or(target.Kind, deployment) == w.top.kind && target.Name == w.top.Metadata.Name {
			w.scaledObject = s
		}
	}
	// The view role does not cover ScaledObjects.
	if err != nil && w.top.isScaledToZero() && w.cluster.mayServe(ctx, scaledObject) {
		w.kedaErr = err
	}
}

// scaledObjectName returns "" unless KEDA is known to scale the workload.
func (w *Workload) scaledObjectName() string {
	switch {
	case w.scaledObject != nil:
		return w.scaledObject.Metadata.Name
	case w.scaler != nil && w.scaler.Metadata.owner().Kind == scaledObject:
		return w.scaler.Metadata.owner().Name
	}
	return ""
}

// mayBePaused reports whether KEDA may hold the workload at 0 replicas, although nothing shows that.
func (w *Workload) mayBePaused() bool { return w.kedaErr != nil && w.scaler == nil }

// pauses returns the annotations that keep KEDA from scaling the workload up.
func (w *Workload) pauses() (keys []string) {
	if w.scaledObject == nil {
		return nil
	}
	const pausedReplicas = "autoscaling.keda.sh/paused-replicas"
	for _, key := range []string{pausedReplicas, "autoscaling.keda.sh/paused", "autoscaling.keda.sh/paused-scale-out"} {
		value, exists := w.scaledObject.Metadata.Annotations[key]
		isTrue, err := strconv.ParseBool(value)
		if exists && (key == pausedReplicas || isTrue || err != nil) { // KEDA takes any other value as true
			keys = append(keys, key)
		}
	}
	return keys
}

// describePause returns a sentence if KEDA is paused, and otherwise "".
func (w *Workload) describePause() string {
	if len(w.pauses()) == 0 {
		return ""
	}
	return "KEDA's ScaledObject " + humanize.Name(w.scaledObjectName()) + " is paused."
}

func (w *Workload) unpauseCommand() string {
	args := []string{"annotate", "scaledobject/" + w.scaledObjectName()}
	for _, key := range w.pauses() {
		args = append(args, key+"-")
	}
	return w.cluster.kubectl(w.top.Metadata.Namespace, args...)
}
