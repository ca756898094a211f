package applog

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// mixedLog returns about 10 MB from several pods, in text and JSON layouts. Of 20 entries, one is a warning and one an error with a trace.
func mixedLog() []byte {
	var log []byte
	for i := 0; len(log) < 10e6; i++ {
		at, pod := onset.Add(time.Duration(i)*5*time.Millisecond), fmt.Sprintf("[pod/billing-7d9f8-x2k4%d/app] ", i/50%8)
		switch stamp := at.Format("2006-01-02 15:04:05,000"); {
		case i%20 == 0:
			log = fmt.Appendf(log, "%s%s ERROR [worker-1] shop.Ledger - cannot store order %d of orders-1 at offset 90\n", pod, stamp, i)
			log = fmt.Appendf(log, "%sjava.sql.SQLTransientConnectionException: pool-1 - Connection is not available\n", pod)
			log = append(log, bytes.Repeat(fmt.Appendf(nil, "%s\tat com.zaxxer.hikari.pool.HikariPool.getConnection(HikariPool.java:181)\n", pod), 12)...)
		case i%20 == 1:
			log = fmt.Appendf(log, "%s%s WARN  [http-%d] shop.Rates - the rate for currency c%d is %d s old\n", pod, stamp, i%9, i%200, i%60)
		case i%20 < 6:
			log = fmt.Appendf(log, `%s{"level":"info","time":%q,"logger":"http","msg":"request served","path":"/orders/%d","ms":%d}`+"\n",
				pod, at.Format(time.RFC3339Nano), i, i%90)
		case i%20 < 9:
			log = fmt.Appendf(log, "%s10.4.2.%d - - [%s] \"GET /health HTTP/1.1\" 200 17\n", pod, i%250, at.Format("02/Jan/2006:15:04:05 -0700"))
		default:
			log = fmt.Appendf(log, "%s%s INFO  [worker-2] shop.billing.InvoiceService - created invoice %d for customer %d in %d ms\n", pod, stamp, i, i%977, i%40)
		}
	}
	return log
}

// BenchmarkRead reads mixed text and JSON from several pods. On 100 copies of that log (1 GB), explain took 11 s of CPU
// time and 125 MiB, of which it needs 55 MiB without a log (medians of three runs).
func BenchmarkRead(b *testing.B) {
	log, logs := mixedLog(), New(billing())
	b.SetBytes(int64(len(log)))
	b.ReportAllocs()
	for b.Loop() {
		require.NoError(b, logs.Read("app.log", bytes.NewReader(log), time.Time{}))
	}
}

// BenchmarkReadVaried reads lines that each have a template of their own.
func BenchmarkReadVaried(b *testing.B) {
	log, logs := []byte(withNames(strings.Repeat(once(onset, "INFO @ @ @ took 5ms for @ @ and @ @"), 100_000))), New(billing())
	b.SetBytes(int64(len(log)))
	b.ReportAllocs()
	for b.Loop() {
		require.NoError(b, logs.Read("app.log", bytes.NewReader(log), time.Time{}))
	}
}
