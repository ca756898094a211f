package logforms

import (
	"fmt"
	"slices"
	"time"
)

var texts = []Form{
	{"tac.log", false, func(l []Line) []byte { return Plain(newestFirst(l)) }},
	{"newest-entry-first.log", false, func(l []Line) []byte { return Plain(newestFirst(multiline(l))) }},
	{"tac-timestamps.log", true, func(l []Line) []byte { return Stamped(newestFirst(l)) }},
	{"rotated-newest-first.log", true, func(l []Line) []byte {
		i := len(l) / 2
		for i > 0 && i < len(l) && l[i].At.UnixMilli() == l[i-1].At.UnixMilli() {
			i++
		}
		return Stamped(slices.Concat(l[i:], l[:i]))
	}},
	prefixed("stern.log", pod+" "+container+" "),
	prefixed("stern-all-namespaces.log", namespace+" app-5d86c67777-x2x9k "+container+" "),
	prefixed("stern-colors.log", "\x1b[96m"+pod+"\x1b[0m \x1b[36m"+container+"\x1b[0m "),
	prefixed("kubetail.log", "["+pod+"] "),
	prefixed("swarm.log", "shop_app.1.u5ybl2k8f1zq@node-2    | "),
	prefixed("grep.log", "logs/app.log:"),
	{"cat-n.log", false, func(l []Line) []byte {
		number := 0
		return join(l, func(l Line) string {
			number++
			return fmt.Sprintf("%6d\t%s", number, l.Text)
		})
	}},
	timed("aws-logs-tail.log", "2006-01-02T15:04:05.000000+00:00", " "+logStream+" "),
	timed("heroku.log", "2006-01-02T15:04:05.000000+00:00", " app[worker.1]: "),
	timed("logcli.log", time.RFC3339Nano, ` {container="`+container+`", pod="`+pod+`"} `),
	{"stern-timestamps.log", true, func(l []Line) []byte {
		return join(l, func(l Line) string { return pod + " " + container + " " + l.At.Format(time.RFC3339Nano) + " " + l.Text })
	}},
}

func prefixed(name, prefix string) Form {
	return Form{name, false, func(l []Line) []byte { return join(l, func(l Line) string { return prefix + l.Text }) }}
}

func timed(name, layout, afterTime string) Form {
	return Form{name, true, func(l []Line) []byte {
		return join(l, func(l Line) string { return l.At.Format(layout) + afterTime + l.Text })
	}}
}
