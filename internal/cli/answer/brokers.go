package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Brokers is the output of `brokers`.
type Brokers struct {
	Brokers []api.Broker `json:"brokers"`
	Scope
}

// Text prints one row per broker.
func (a *Brokers) Text(t *display.Text) {
	rows := [][]string{bold(t, []string{"BROKER", "RACK", "STATE", "LEADERS", "REPLICAS", "DATA", "DISK"})}
	var notes topicNotes
	for _, b := range a.Brokers {
		d := cmp.Or(b.Detail, new(api.BrokerDetail))
		state := "in sync"
		if b.Fenced {
			state = t.Red("down")
		} else if d.OutOfSync > 0 {
			state = t.Yellow(fmt.Sprintf("%d behind", d.OutOfSync))
		}
		rows = append(rows, []string{
			fmt.Sprint(b.Broker), optional(b.Rack), state, strconv.Itoa(d.Leaders), strconv.Itoa(d.Replicas), topicSizeText(b.Size), diskText(t, d.Disks),
		})
		notes.addSize(b.Size)
	}
	t.Table("", rows)
	notes.print(t)
}

// diskText describes a faulty disk, or else the fullest.
func diskText(t *display.Text, disks []api.Disk) string {
	if at := slices.IndexFunc(disks, func(d api.Disk) bool { return d.Fault != "" }); at >= 0 {
		return t.Red(humanize.Name(disks[at].Fault))
	}
	disks = slices.DeleteFunc(slices.Clone(disks), func(d api.Disk) bool { return d.TotalBytes <= 0 })
	if len(disks) == 0 {
		return "unknown"
	}
	used := func(d api.Disk) int64 { return 100 * (d.TotalBytes - d.AvailableBytes) / d.TotalBytes }
	fullest := slices.MaxFunc(disks, func(a, b api.Disk) int { return cmp.Compare(used(a), used(b)) })
	return fmt.Sprintf("%d%% of %s", used(fullest), humanize.Size(fullest.TotalBytes))
}
