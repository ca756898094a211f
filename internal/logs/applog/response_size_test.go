package applog

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
)

// firstEvent returns the most telling event of a log that has repeated an entry since the onset.
func firstEvent(t *testing.T, entry string) facts.Event {
	return read(t, billing(), started+every(onset, now, entry)).Finish(nil).Facts.Events[0]
}

// The errors are worded as in the sources of franz-go, sarama, kafka-go and librdkafka, and in a report about kafka-python.
func TestUnreadableResponses(t *testing.T) {
	const (
		franzGo    = "ERROR read from broker errored; broker: 1, err: "
		sarama     = "client/metadata got error from broker -1 while fetching metadata: kafka: error decoding packet: message of length "
		librdkafka = "ERROR [thrd:kafka:9092/1]: kafka:9092/1: Receive failed: Invalid response size "
		limit      = " (0..100000000): increase receive.message.max.bytes "
		fetch      = "ERROR fetch failed topic=orders partition=1 err="
		codec      = `ERROR KafkaError{code=_X,val=-1,str="Decompression (codec 0x4) of message at 90 of 512 bytes failed: `
	)
	for entry, want := range map[string]facts.Kind{
		franzGo + "invalid large response size 352518912 > limit 104857600":        facts.TLSRequired,
		franzGo + "invalid large response size 1213486160 > limit 104857600":       facts.NotKafka,
		franzGo + "invalid negative response size -16777216":                       facts.NotKafka,
		franzGo + "invalid large response size 209715200 > limit 104857600":        facts.TooLarge,
		sarama + "352518400 too large or too small":                                facts.TLSRequired,
		sarama + "1397966893 too large or too small":                               facts.NotKafka,
		sarama + "4 too large or too small":                                        facts.NotKafka,
		sarama + "104857700 too large or too small":                                facts.TooLarge,
		librdkafka + "352518912" + limit + "(after 2ms in state APIVERSION_QUERY)": facts.TLSRequired,
		librdkafka + "1213486160" + limit:                                          facts.NotKafka,
		librdkafka + "134217728" + limit + "(after 2ms in state APIVERSION_QUERY)": facts.NotKafka,
		librdkafka + "134217728" + limit + "(after 2ms in state UP)":               facts.TooLarge,
		"ERROR kafka.errors.InvalidReceiveError: Invalid frame length: 352518912":  facts.TLSRequired,
		"ERROR kafka.errors.InvalidReceiveError: Invalid frame length: 20971589":   facts.TooLarge,
		"ERROR unexpected EOF: broker appears to be expecting TLS":                 facts.TLSRequired,
		fetch + "unable to decompress batch: gzip: invalid checksum":               facts.Corrupt,
		fetch + "unable to decompress batch: malformed xerial framing":             facts.Corrupt,
		fetch + "unable to decompress batch: unknown compression codec":            facts.MissingCodec,
		fetch + "unable to decompress batch: topic orders partition 1: the batch at offset 90 decompresses to more than " +
			"MaxDecompressBatchBytes": facts.TooLarge,
		codec + `Local: Not implemented"}`:         facts.MissingCodec,
		codec + `Local: Invalid compressed data"}`: facts.Corrupt,
	} {
		assert.Equal(t, want, firstEvent(t, entry).Kind, entry)
	}
}

func TestJavaClientOnAnotherProtocol(t *testing.T) {
	const (
		heap      = "java.lang.OutOfMemoryError: Java heap space\n\tat java.base/java.nio.ByteBuffer.allocate(ByteBuffer.java:363)"
		direct    = "java.lang.OutOfMemoryError: Cannot reserve %d bytes of direct buffer memory (allocated: 8192, limit: 268435456)"
		receive   = "\n\tat org.apache.kafka.common.network.NetworkReceive.readFrom(NetworkReceive.java:102)"
		logged    = "ERROR Stopping container due to an Error\n"
		bootstrap = "WARN [Consumer clientId=billing-1, groupId=billing] Bootstrap broker kafka:9093 (id: -1 rack: null%s) disconnected"
	)
	for entry, want := range map[string]facts.Kind{
		logged + heap + receive: facts.ReceiveOutOfMemory,
		"INFO starting\nException in thread \"main\" " + heap + receive: facts.ReceiveOutOfMemory,
		logged + fmt.Sprintf(direct, 352518912) + receive:               facts.TLSRequired,
		logged + fmt.Sprintf(direct, 52428800) + receive:                facts.ReceiveOutOfMemory,
		logged + heap + "\n\tat com.example.Cache.load(Cache.java:7)":   facts.Failed,
		fmt.Sprintf(bootstrap, ""):                                      facts.Unreachable,
		fmt.Sprintf(bootstrap, " isFenced: false"):                      facts.Unreachable,
	} {
		assert.Equal(t, want, firstEvent(t, entry).Kind, entry)
	}
}
