//go:build e2e && linux

package paging

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// sameNotification is the time within which requests count as one notification. With its short timers, Alertmanager sometimes
// splits the alerts of one rule evaluation between two requests.
const sameNotification = 3 * time.Second

// report prints the tables, and saves them together with the alerts behind each row.
func (b *bench) report(t *testing.T) {
	tables := b.faultTable() + "\n" + b.routineTable()
	fmt.Printf("\n%s\n", tables)
	assert.NoError(t, os.WriteFile(filepath.Join(b.dir, "table.md"), []byte(tables), 0o644))
	assert.NoError(t, os.WriteFile(filepath.Join(b.dir, "alerts.txt"), []byte(b.listAlerts()), 0o644))
}

func (b *bench) faultTable() string {
	table := header("fault", "kraftside: first after", "target", "notifications", "names it", "Prometheus: first after", "notifications", "names it")
	for _, e := range b.events {
		if !e.isFault() {
			continue
		}
		ours := b.alertsOf(b.kraftside, e)
		theirs := b.alertsOf(b.prometheus, e)
		table += row(e.title,
			firstAfter(e, ours), target(e), countBySeverity(ours), namesIt(e, ours),
			firstAfter(e, theirs), count(theirs), namesIt(e, theirs))
	}
	return table
}

func (b *bench) routineTable() string {
	table := header("routine event", "kraftside: first after", "notifications", "Prometheus: first after", "notifications")
	for _, e := range b.events {
		if e.isFault() {
			continue
		}
		ours := b.alertsOf(b.kraftside, e)
		theirs := b.alertsOf(b.prometheus, e)
		table += row(e.title, firstAfter(e, ours), countBySeverity(ours), firstAfter(e, theirs), count(theirs))
	}
	return table + row("Outside any event", "–", countBySeverity(b.alertsOf(b.kraftside, nil)), "–", count(b.alertsOf(b.prometheus, nil)))
}

func header(titles ...string) string {
	return row(titles...) + "|" + strings.Repeat("---|", len(titles)) + "\n"
}

func row(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func firstAfter(e *event, alerts []alert) string {
	if len(alerts) == 0 {
		return "–"
	}
	return seconds(alerts[0].receivedAt.Sub(e.injectedAt))
}

// target returns kraftside's target as a time since the injection, like the measured times.
func target(e *event) string {
	if e.target == 0 {
		return "–"
	}
	return seconds(e.evidentAt.Add(e.target).Sub(e.injectedAt))
}

// count returns the number of notifications, followed by the number of alerts if some were grouped.
func count(alerts []alert) string {
	notifications := 0
	latest := map[string]time.Time{} // by alert name
	for _, a := range alerts {
		name := a.Labels["alertname"]
		if a.receivedAt.Sub(latest[name]) > sameNotification {
			notifications++
			latest[name] = a.receivedAt
		}
	}
	if notifications == len(alerts) {
		return fmt.Sprint(len(alerts))
	}
	return fmt.Sprintf("%d (%d alerts)", notifications, len(alerts))
}

func countBySeverity(alerts []alert) string {
	if len(alerts) == 0 {
		return "0"
	}
	bySeverity := map[string][]alert{}
	for _, a := range alerts {
		bySeverity[a.Labels["severity"]] = append(bySeverity[a.Labels["severity"]], a)
	}
	var counts []string
	for _, severity := range slices.Sorted(maps.Keys(bySeverity)) {
		counts = append(counts, count(bySeverity[severity])+" "+severity)
	}
	return strings.Join(counts, ", ")
}

// namesIt says whether the first notification names the broker or the cause, or else when a later one does.
func namesIt(e *event, alerts []alert) string {
	pattern := regexp.MustCompile(e.names)
	i := slices.IndexFunc(alerts, func(a alert) bool { return pattern.MatchString(a.String()) })
	switch {
	case len(alerts) == 0:
		return "–"
	case i < 0:
		return "no"
	case alerts[i].receivedAt.Sub(alerts[0].receivedAt) <= sameNotification:
		return "yes"
	}
	return "after " + seconds(alerts[i].receivedAt.Sub(e.injectedAt))
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.0f s", d.Seconds()) }

func (b *bench) listAlerts() string {
	var list strings.Builder
	for _, e := range b.events {
		fmt.Fprintf(&list, "%s, injected at %s and watched for %s\n",
			e.name, e.injectedAt.UTC().Format(time.TimeOnly), seconds(e.closedAt.Sub(e.injectedAt)))
		for _, p := range []*pager{b.kraftside, b.prometheus} {
			for _, a := range b.alertsOf(p, e) {
				fmt.Fprintf(&list, "  %s after %s: %v\n", p.name, seconds(a.receivedAt.Sub(e.injectedAt)), a)
			}
		}
	}
	list.WriteString("outside any event\n")
	for _, p := range []*pager{b.kraftside, b.prometheus} {
		for _, a := range b.alertsOf(p, nil) {
			fmt.Fprintf(&list, "  %s at %s: %v\n", p.name, a.receivedAt.UTC().Format(time.TimeOnly), a)
		}
	}
	return list.String()
}
