package applog

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// This file indexes the phrases of wordings.go and marks.go. Each phrase has a line of its library in testdata/phrases.txt, and
// TestPhrases checks that it matches there.

// phrases is some texts that one library logs.
type phrases struct {
	library string
	texts   []string
	// isExact is set if the library logs them below WARN. Those lines are too many to fold, so the texts must match exactly. Other
	// texts match whatever their case, spaces and punctuation, but not at INFO or DEBUG.
	isExact bool
}

func from(library string, texts ...string) phrases      { return phrases{library, texts, false} }
func belowWarn(library string, texts ...string) phrases { return phrases{library, texts, true} }

// These libraries have phrases in several places.
const (
	javaClient      = "Java client"
	kafkaStreams    = "Kafka Streams"
	kafkaConnect    = "Kafka Connect"
	springKafka     = "Spring Kafka"
	librdkafka      = "librdkafka"
	confluentPython = "confluent-kafka-python"
	confluentSerdes = "Confluent serializers"
	franzGo         = "franz-go"
	sarama          = "sarama"
	kafkaGo         = "kafka-go"
	kafkaJS         = "KafkaJS"
	kafkaPython     = "kafka-python"
	aiokafka        = "aiokafka"
	jdk             = "JDK"
	goLibrary       = "Go"
	pythonLibrary   = "Python"
	nodeJS          = "Node.js"
	dotNET          = ".NET"
)

// meaning is what one phrase says.
type meaning struct {
	// rank is the position of the phrase's wording from the end, or 0 for a mark.
	rank    int
	kind    facts.Kind
	code    int16
	mark    mark
	library clients.Set
}

// exactPhrases holds the phrases that are logged below WARN, and foldedPhrases the others.
var foldedPhrases, exactPhrases = new(index[*meaning]), new(index[*meaning])

func indexPhrases() {
	for i, w := range wordings {
		m := meaning{rank: len(wordings) - i, kind: w.kind}
		for _, e := range w.errors {
			indexError(m, e)
		}
		if len(w.errors) == 1 {
			m.code = w.errors[0].Code
		}
		addPhrases(m, w.phrases...)
	}
	for _, m := range markings {
		addPhrases(meaning{mark: m.mark, library: m.identifies}, m.phrases...)
	}
	addPhrases(meaning{mark: dropsAtInfo}, phrases{texts: dropWords(), isExact: true})
	addPhrases(meaning{mark: skipsMessage}, phrases{texts: skipWords})
	addPhrases(meaning{mark: ofProducer}, phrases{texts: publishWords})
}

// indexError adds the name and the text of an error of the Kafka protocol.
func indexError(m meaning, e *kerr.Error) {
	const distinct = 40 // libraries shorten the texts, and Kafka has changed the end of some
	m.code = e.Code
	addPhrases(m, from(franzGo, e.Message))
	m.mark = inKafkaContext
	addPhrases(m, from(franzGo, e.Description[:min(len(e.Description), distinct)]))
}

func addPhrases(m meaning, all ...phrases) {
	for _, some := range all {
		for _, text := range some.texts {
			if some.isExact {
				exactPhrases.add([]byte(text), new(m))
			} else {
				foldedPhrases.add(logentry.AppendFolded(nil, []byte(text)), new(m))
			}
		}
	}
}

// Like badWords and dropWords, these are an application's own English, and not a library's phrases. They never name a cause, and only
// keep an entry from being blamed for a stall.
var (
	skipWords    = []string{"skipping message", "skipping the message", "dead letter topic", "dead letter queue"}
	publishWords = []string{"failed to publish"}
)

// dropWords returns words such as "dropping event" and "Message discarded". A plural as in "dropped events: 0" does not match.
func dropWords() (all []string) {
	add := func(phrase string) { all = append(all, phrase, strings.ToUpper(phrase[:1])+phrase[1:]) }
	for _, noun := range []string{"event", "message", "record"} {
		for _, verb := range []string{"dropping", "discarding", "skipping"} {
			add(verb + " " + noun)
		}
		for _, verb := range []string{"dropped", "discarded", "skipped"} {
			add(verb + " " + noun + " ")
			add(noun + " " + verb)
		}
	}
	return append(all, "to dead letter", "to dead-letter", "to the dead letter", "to the dead-letter")
}

// deserializerFrame is the meaning of a frame in the deserializer of kafka-python or aiokafka, which do not wrap its exceptions.
var deserializerFrame = &meaning{rank: 1, mark: inKafkaContext, kind: facts.DeserializerFailed}
