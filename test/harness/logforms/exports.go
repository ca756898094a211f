package logforms

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

type object = map[string]any

var exports = []Form{
	{"cloudwatch-events.json", true, func(l []Line) []byte { return indented(object{"events": each(l, cloudWatchEvent)}) }},
	{"cloudwatch-events.ndjson", true, func(l []Line) []byte { return objectPerLine(each(l, cloudWatchEvent)) }},
	{"cloudwatch-messages.json", false, func(l []Line) []byte { return indented(each(l, func(l Line) any { return l.Text })) }},
	{"cloudwatch-insights.json", true, func(l []Line) []byte {
		return indented(each(newestFirst(l), func(l Line) any { return object{"@timestamp": l.At.Format(insightsTime), "@message": l.Text} }))
	}},
	{"cloudwatch-query-results.json", true, func(l []Line) []byte {
		return indented(object{"status": "Complete", "results": each(newestFirst(l), func(l Line) any {
			return []object{
				{"field": "@timestamp", "value": l.At.Format(insightsTime)}, {"field": "@message", "value": l.Text}, {"field": "@ptr", "value": "CmAKJw"},
			}
		})})
	}},
	{"cloudwatch-insights.csv", true, func(l []Line) []byte { return insightsTable(l, ',') }},
	{"cloudwatch-semicolons.csv", true, func(l []Line) []byte { return append([]byte("\ufeffsep=;\r\n"), insightsTable(l, ';')...) }},
	{"cloudwatch-events.csv", true, func(l []Line) []byte {
		return table(',', []string{"timestamp", "message"}, l, func(l Line) []string { return []string{millis(l), l.Text} })
	}},
	{"cloudwatch-fluent-bit.csv", true, func(l []Line) []byte {
		return table(',', []string{"@timestamp", "@message"}, newestFirst(l), func(l Line) []string {
			record := object{"log": l.Text, "stream": "stderr", "kubernetes": object{"pod_name": pod, "container_name": container}}
			return []string{l.At.Format(insightsTime), string(compact(record))}
		})
	}},
	{"datadog.json", true, func(l []Line) []byte {
		return compact(object{"meta": object{"status": "done"}, "data": each(newestFirst(multiline(l)), func(l Line) any {
			return object{"id": "AQ0", "type": "log", "attributes": object{
				"host": "i-0abc", "service": container, "status": "info", "timestamp": l.At.Format(isoMillis), "message": l.Text,
				"tags": []string{"pod_name:" + pod, "source:java"},
			}}
		})})
	}},
	{"datadog.csv", true, func(l []Line) []byte {
		return table(',', []string{"Date", "Host", "Service", "Content"}, newestFirst(multiline(l)), func(l Line) []string {
			return []string{l.At.Format(isoMillis), `"i-0abc"`, `"` + container + `"`, l.Text}
		})
	}},
	{"elasticsearch.json", true, func(l []Line) []byte { return hits(newestFirstStable(l)) }},
	{"elasticsearch-unsorted.json", true, func(l []Line) []byte { return hits(shuffled(l)) }},
	{"elasticsearch-fields.json", true, func(l []Line) []byte {
		return indented(object{"hits": object{"hits": each(newestFirst(multiline(l)), func(l Line) any {
			return object{"_index": "logs", "fields": object{"@timestamp": []string{l.At.Format(isoMillis)}, "message": []string{l.Text}}}
		})}})
	}},
	{"elasticdump.ndjson", true, func(l []Line) []byte { return objectPerLine(each(l, hit)) }},
	{"kibana.csv", true, func(l []Line) []byte {
		return table(',', []string{"@timestamp", "message", "kubernetes.pod.name", "error.message"}, newestFirstStable(l), func(l Line) []string {
			return []string{l.At.Format("Jan 2, 2006 @ 15:04:05.000"), l.Text, pod, "-"}
		})
	}},
	{"gcloud.json", true, func(l []Line) []byte { return indented(each(newestFirst(l), logEntry)) }},
	{"gcloud.ndjson", true, func(l []Line) []byte { return objectPerLine(each(l, logEntry)) }},
	{"gcloud.csv", true, func(l []Line) []byte {
		header := []string{"insertId", "receiveTimestamp", "resource.labels.pod_name", "severity", "textPayload", "timestamp"}
		return table(',', header, newestFirst(l), func(l Line) []string {
			return []string{"x0", l.At.Add(time.Second).Format(isoMillis), pod, "ERROR", l.Text, l.At.Format(time.RFC3339Nano)}
		})
	}},
	{"grafana.json", true, func(l []Line) []byte {
		return compact(each(newestFirst(l), func(l Line) any {
			return object{"line": l.Text, "timestamp": nanos(l), "date": l.At.Format(isoMillis), "fields": object{"pod": pod, "detected_level": "unknown"}}
		}))
	}},
	{"grafana.csv", true, func(l []Line) []byte {
		return table(',', []string{"Date", "labels", "Time", "Line", "tsNs"}, newestFirst(l), func(l Line) []string {
			return []string{l.At.Format(isoMillis), `{"pod":"` + pod + `"}`, millis(l), l.Text, nanos(l)}
		})
	}},
	{"grafana.txt", true, func(l []Line) []byte { return grafanaText(newestFirst(l)) }},
	{"grafana-multiline.txt", true, func(l []Line) []byte { return grafanaText(newestFirst(multiline(l))) }},
	{"loki-query-range.json", true, func(l []Line) []byte {
		values := each(newestFirst(l), func(l Line) any { return []string{nanos(l), l.Text} })
		return compact(object{"status": "success", "data": object{"result": []object{{"stream": object{"pod": pod}, "values": values}}}})
	}},
	{"docker.json", true, func(l []Line) []byte {
		return objectPerLine(each(l, func(l Line) any {
			return object{"log": l.Text + "\n", "stream": "stderr", "time": l.At.Format(time.RFC3339Nano)}
		}))
	}},
}

func millis(l Line) string { return strconv.FormatInt(l.At.UnixMilli(), 10) }
func nanos(l Line) string  { return strconv.FormatInt(l.At.UnixNano(), 10) }

func cloudWatchEvent(l Line) any {
	return object{"logStreamName": logStream, "timestamp": l.At.UnixMilli(), "message": l.Text, "ingestionTime": l.At.UnixMilli() + 900}
}

func insightsTable(lines []Line, delimiter rune) []byte {
	return table(delimiter, []string{"@timestamp", "@message", "@logStream"}, newestFirst(lines), func(l Line) []string {
		return []string{l.At.Format(insightsTime), l.Text, logStream}
	})
}

func hit(l Line) any {
	return object{"_index": "logs", "_id": "1", "sort": []int64{l.At.UnixMilli()}, "_source": object{
		"@timestamp": l.At.Format(isoMillis), "message": l.Text, "log": object{"offset": 90, "file": object{"path": "/var/log/app.log"}},
		"kubernetes": object{"pod": object{"name": pod}, "labels": object{"group": "platform"}},
	}}
}

func hits(lines []Line) []byte {
	return indented(object{"took": 3, "hits": object{"total": object{"value": len(lines)}, "hits": each(lines, hit)}})
}

// shuffled keeps the lines of one millisecond together, because nothing could restore their order.
func shuffled(lines []Line) []Line {
	var runs [][]Line
	for i, l := range lines {
		if i == 0 || l.At.UnixMilli() != lines[i-1].At.UnixMilli() {
			runs = append(runs, nil)
		}
		runs[len(runs)-1] = append(runs[len(runs)-1], l)
	}
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(runs), func(i, j int) { runs[i], runs[j] = runs[j], runs[i] })
	return slices.Concat(runs...)
}

// logEntry returns an entry of Google Cloud, which parses a line that is JSON, and calls everything on standard error an error.
func logEntry(l Line) any {
	entry := object{
		"insertId": "x0", "severity": "ERROR", "timestamp": l.At.Format(time.RFC3339Nano), "receiveTimestamp": l.At.Add(time.Second).Format(isoMillis),
		"resource": object{"type": "k8s_container", "labels": object{"pod_name": pod, "container_name": container}},
	}
	var payload object
	if json.Unmarshal([]byte(l.Text), &payload) == nil && payload != nil {
		entry["jsonPayload"] = json.RawMessage(l.Text)
	} else {
		entry["textPayload"] = l.Text
	}
	return entry
}

func grafanaText(lines []Line) []byte {
	const title = "Common labels: {\"app\":\"consumer\"}\nLine limit: 1000\nTotal bytes processed: \"12 kB\"\n\n\n"
	return append([]byte(title), join(lines, func(l Line) string { return fmt.Sprintf("%s\t%s\t%s", millis(l), l.At.Format(isoMillis), l.Text) })...)
}

func each(lines []Line, convert func(Line) any) (values []any) {
	for _, l := range lines {
		values = append(values, convert(l))
	}
	return values
}

func compact(value any) []byte {
	text, err := json.Marshal(value)
	check(err)
	return text
}

func indented(value any) []byte {
	text, err := json.MarshalIndent(value, "", "  ")
	check(err)
	return text
}

func objectPerLine(values []any) (text []byte) {
	for _, value := range values {
		text = append(append(text, compact(value)...), '\n')
	}
	return text
}

func table(delimiter rune, header []string, lines []Line, row func(Line) []string) []byte {
	var text bytes.Buffer
	w := csv.NewWriter(&text)
	w.Comma = delimiter
	rows := [][]string{header}
	for _, l := range lines {
		rows = append(rows, row(l))
	}
	check(w.WriteAll(rows))
	return text.Bytes()
}
