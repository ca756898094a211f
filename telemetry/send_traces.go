package telemetry

import (
	"context"
	"errors"
	"slices"
)

// SendTraces sends the traces of items as an Exporter with the options o would, but without log records and without retries.
// It returns nil only if the receiver accepted every span. It uses only o.OTLP, o.ClusterName, o.SlowAfter and o.Log.
func SendTraces(ctx context.Context, o ExporterOptions, items []Item) error {
	if !o.OTLP.on(signalTraces) {
		return errors.New("no endpoint is set, or OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER disables traces")
	}
	e, err := NewExporter(o)
	if err != nil {
		return err
	}
	defer e.close(ctx)
	for _, item := range items {
		for _, r := range slices.DeleteFunc(e.requests(item), func(r request) bool { return r.signal != signalTraces }) {
			if err := send(ctx, r); resultOf(err) != accepted {
				return errors.New(clean(err.Error())) // the original error may quote a secret
			}
		}
	}
	return nil
}
