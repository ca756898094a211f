// Package pause provides cancelable sleeps and retry backoff.
package pause

import (
	"context"
	"math"
	"time"
)

// For sleeps for d and returns nil, or returns ctx's error if ctx ends first. It does not sleep if d is zero or
// negative.
func For(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// Briefly is like For, for a loop that has been checking a condition since began. It sleeps for a twentieth of that time, up to most,
// so that neither a short wait is prolonged nor a long one costs CPU time. With the zero time, it always sleeps for most.
func Briefly(ctx context.Context, began time.Time, most time.Duration) error {
	return For(ctx, Brief(began, most))
}

// Brief returns how long Briefly sleeps.
func Brief(began time.Time, most time.Duration) time.Duration {
	return min(most, max(2*time.Millisecond, time.Since(began)/20))
}

// Align rounds t to the nearest whole second. Periodic tasks use it to wake up together, because waking an idle process
// costs more than most of them do.
func Align(t time.Time) time.Time { return t.Add(t.Round(time.Second).Sub(t)) } // Add keeps the monotonic clock

// Lead is how long before a whole second the log sources fetch, so that the periodic tasks find the latest records.
const Lead = 100 * time.Millisecond

// Aligned returns d or, if d is at least a second, up to half a second more or less: see Align.
func Aligned(d time.Duration) time.Duration {
	if d < time.Second {
		return d
	}
	return time.Until(Align(time.Now().Add(d)))
}

// About is like For, with an Aligned duration.
func About(ctx context.Context, d time.Duration) error { return For(ctx, Aligned(d)) }

// Backoff returns the delay after the given number of consecutive failures. The least and most arguments are the
// initial and maximum delays, and the delay grows by a factor of 1.5 per failure. jitter must return values in [0, 1).
// It varies the delay by up to 20% either way, so that a cluster's sidecars do not retry in lockstep.
func Backoff(failures int, least, most time.Duration, jitter func() float64) time.Duration {
	nominal := min(float64(most), float64(least)*math.Pow(1.5, float64(failures-1)))
	return time.Duration(nominal * (0.8 + 0.4*jitter()))
}
