package humanize

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

type integer interface{ ~int | ~int32 | ~int64 }

// Count formats n followed by a noun that has a regular plural: "1 topic", "3 topics".
func Count[T integer](n T, noun string) string { return Plural(n, noun, noun+"s") }

// Plural formats n followed by the singular or plural phrase: "1 member has", "3 members have".
func Plural[T integer](n T, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return strconv.FormatInt(int64(n), 10) + " " + plural
}

// Duration formats d in at most two units, rounded down: "479 ms", "2.5 s", "17 s", "3 min 20 s".
func Duration(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", d.Truncate(100*time.Millisecond).Seconds()), ".0") + " s"
	case d < time.Minute:
		return fmt.Sprintf("%d s", int(d.Seconds()))
	case d < time.Hour:
		return twoUnits(int(d.Seconds()), 60, "min", "s")
	case d < 24*time.Hour:
		return twoUnits(int(d.Minutes()), 60, "h", "min")
	}
	return twoUnits(int(d.Hours()), 24, "d", "h")
}

// Millis is like Duration, but takes a number of milliseconds.
func Millis[T integer](ms T) string { return Duration(time.Duration(ms) * time.Millisecond) }

// Seconds is like Millis, but rounds to whole seconds, for estimates such as consumer lag.
func Seconds(ms int64) string {
	if d := (time.Duration(ms) * time.Millisecond).Round(time.Second); d > 0 {
		return Duration(d)
	}
	return "0 s"
}

// twoUnits formats a quantity of n small units as whole large units plus a remainder, such as "3 min 20 s".
func twoUnits(n, perLarge int, large, small string) string {
	text := fmt.Sprintf("%d %s", n/perLarge, large)
	if rest := n % perLarge; rest > 0 {
		text += fmt.Sprintf(" %d %s", rest, small)
	}
	return text
}

// Size formats a number of bytes with a binary unit: "512 B", "1.5 MiB".
func Size(bytes int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	value, unit := float64(bytes), 0
	for value >= 1024 && unit < len(units)-1 {
		value, unit = value/1024, unit+1
	}
	if unit == 0 {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f %s", value, units[unit])
}

// Ranges formats numbers in ascending order, with consecutive runs collapsed: "0-2,5".
func Ranges(numbers []int32) string {
	numbers = slices.Sorted(slices.Values(numbers))
	var b strings.Builder
	for i := 0; i < len(numbers); {
		end := i
		for end+1 < len(numbers) && numbers[end+1] == numbers[end]+1 {
			end++
		}
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(int(numbers[i])))
		if end > i {
			fmt.Fprintf(&b, "-%d", numbers[end])
		}
		i = end + 1
	}
	return b.String()
}
