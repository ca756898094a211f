package topic_test

import (
	"math"
	"math/rand/v2"
	"time"
)

// This file generates the traffic of healthy topics for TestTopicFortnight. Times are hours since a Monday at 00:00 UTC.

// shape returns a topic's expected messages per second at a time. Calls are in the order of time.
type shape func(at float64) float64

func between(r *rand.Rand, low, high float64) float64 { return low + r.Float64()*(high-low) }

// scaleBetween is uniform on a logarithmic scale.
func scaleBetween(r *rand.Rand, low, high float64) float64 {
	return math.Exp(between(r, math.Log(low), math.Log(high)))
}

// localTime returns a function for the day of the week and the hour in a random time zone.
func localTime(r *rand.Rand) func(at float64) (isWeekend bool, hour float64) {
	zone := float64(r.IntN(19) - 8)
	return func(at float64) (bool, float64) {
		at += zone + 7*24
		return int(at/24)%7 >= 5, math.Mod(at, 24)
	}
}

// healthyShapes holds the classes of topics that need no attention.
var healthyShapes = map[string]func(*rand.Rand) shape{
	"steady": func(r *rand.Rand) shape {
		rate, swing, local := scaleBetween(r, 0.02, 500), between(r, 0, 0.6), localTime(r)
		return func(at float64) float64 {
			_, hour := local(at)
			return rate * (1 - swing*math.Cos(hour/24*2*math.Pi))
		}
	},
	// Its nights have as little as a thirtieth of the traffic, its weekends less again, and it grows or shrinks by up to 5% per day.
	"seasonal": func(r *rand.Rand) shape {
		rate, night, weekend, trend := scaleBetween(r, 0.5, 500), scaleBetween(r, 0.03, 0.3), between(r, 0.1, 1), between(r, -0.05, 0.05)
		local := localTime(r)
		return func(at float64) float64 {
			isWeekend, hour := local(at)
			daylight := math.Pow(math.Sin(hour/24*math.Pi), 4)
			if isWeekend {
				daylight *= weekend
			}
			return rate * (night + daylight) * math.Exp(trend*at/24)
		}
	},
	// It is written during office hours, which begin abruptly or over an hour, or around the clock from Monday to Friday.
	"weekday": func(r *rand.Rand) shape {
		rate, opens, closes, local := scaleBetween(r, 0.1, 200), between(r, 6, 10), between(r, 16, 21), localTime(r)
		ramp := []float64{0.001, 1}[r.IntN(2)]
		if r.IntN(5) == 0 {
			opens, closes = -1, 25
		}
		return func(at float64) float64 {
			isWeekend, hour := local(at)
			if isWeekend {
				return 0
			}
			return rate * min(1, max(0, min(hour-opens, closes-hour)/ramp))
		}
	},
	// A job runs every hour, every 6 hours, every night or on weeknights, up to 2% of its period late.
	"nightly": func(r *rand.Rand) shape {
		period := []float64{1, 6, 24, 24, 24}[r.IntN(5)]
		rate, length, local := scaleBetween(r, 1, 2000), period*scaleBetween(r, 0.004, 0.12), localTime(r)
		skipsWeekends := period == 24 && r.IntN(3) == 0
		due := between(r, 0, period)
		start, end := 0.0, 0.0
		return func(at float64) float64 {
			for ; at >= due; due += period {
				if isWeekend, _ := local(due); !isWeekend || !skipsWeekends {
					start = due + between(r, 0, period/50)
					end = start + length*between(r, 0.7, 1.3)
				}
			}
			if start <= at && at < end {
				return rate
			}
			return 0
		}
	},
	// Bursts come at random, with exponential or log-normal gaps, in some topics on top of a constant rate.
	"bursty": func(r *rand.Rand) shape {
		rate, gap, isHeavyTailed := scaleBetween(r, 1, 1000), scaleBetween(r, 0.05, 8), r.IntN(2) == 0
		length, base := gap*scaleBetween(r, 0.02, 0.5), rate*[]float64{0, 0, 0.05}[r.IntN(3)]
		start, end := 0.0, 0.0
		return func(at float64) float64 {
			for at >= end {
				factor := r.ExpFloat64()
				if isHeavyTailed {
					factor = math.Exp(r.NormFloat64() - 0.5)
				}
				start = end + gap*factor
				end = start + length*r.ExpFloat64()
			}
			if at >= start {
				return rate
			}
			return base
		}
	},
	// It has no producer any more, or loses its traffic over several days as its clients migrate.
	"retired": func(r *rand.Rand) shape {
		rate, from, takes := scaleBetween(r, 1, 200)*float64(r.IntN(2)), between(r, 0, 14*24), between(r, 2*24, 6*24)
		return func(at float64) float64 {
			left := min(1, max(0, 1-(at-from)/takes))
			return rate * math.Pow(left, 4)
		}
	},
}

// withOperations adds what happens to any producer: its load varies by 15% every 5 minutes, and it is deployed twice a week, which
// stops it for up to 2 minutes.
func withOperations(r *rand.Rand, s shape) shape {
	const minute = 1.0 / 60
	load, loadUntil := 1.0, 0.0
	stop, resume := 0.0, 0.0
	return func(at float64) float64 {
		if at >= loadUntil {
			load, loadUntil = math.Exp(0.15*r.NormFloat64()), at+5*minute
		}
		if at >= resume {
			stop = at + 84*r.ExpFloat64()
			resume = stop + between(r, 0.2, 2)*minute
		}
		if rate := s(at); at < stop {
			return rate * load
		}
		return 0
	}
}

// arrivals returns a Poisson-distributed number of messages.
func arrivals(r *rand.Rand, rate float64, d time.Duration) float64 {
	mean := rate * d.Seconds()
	if mean > 30 {
		return math.Round(max(0, mean+r.NormFloat64()*math.Sqrt(mean)))
	}
	n := 0.0
	for sum := r.ExpFloat64(); sum < mean; sum += r.ExpFloat64() {
		n++
	}
	return n
}
