package clientprops

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/textfile"
)

const module = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "

// javaCases maps file contents to the password that Kafka's Java client reads from them, or to "" if it rejects them.
// TestAgainstJava checks these expectations against Kafka's classes.
var javaCases = map[string]string{
	module + `username="u" password="p";`:                                       "p",
	module + "password='p q' ;  \n":                                             "p q",
	module + "password=plain-word_1.x$;":                                        "plain-word_1.x$",
	module + "\\\r\n  username=\"u\" \\\r\n\tpassword=\"p\";\r\n":               "p",
	module + "password=\"sp\\\n   lit\";":                                       "split",
	module + `password="a\\"b\\\\c";`:                                           `a"b\c`,
	module + `password="a\b";`:                                                  "ab",
	module + `password="\\101\\t\\q\\400";`:                                     "A\tq 0",
	module + `password="a;b=c:d#e!f//g/*h*/${i}'";`:                             "a;b=c:d#e!f//g/*h*/${i}'",
	module + `password="gr\u00f6\u00dfe \u20ac";`:                               "größe €",
	module + "password=\"gr\xf6\xdfe\";":                                        "größe",
	module + `password="größe";`:                                                "grÃ¶Ã\u009fe",
	module + `/* old */ password = "p"; // comment`:                             "p",
	module + `password="old" password="new";`:                                   "new",
	module + `password="old";` + "\n" + module + `password="new";`:              "new",
	"# comment \\\n! comment\n\n  " + module + `password="p";\`:                 "p",
	strings.Replace(module, "=", " : ", 1) + `password="p";`:                    "p",
	strings.Replace(module, "=", " ", 1) + `password="p";`:                      "p",
	strings.Replace(module, "required", "REQUIRED", 1) + `password="p";`:        "p",
	"sasl.username=x\nsasl.password=librdkafka\n" + module + `password="java";`: "java",

	module + `password="p"`:                     "",
	module + "\n" + `password="p";`:             "",
	module + "\\ \n" + `password="p";`:          "",
	module + `password="a"b";`:                  "",
	module + `password=a+b;`:                    "",
	module + `password="p"; other required;`:    "",
	module + `password="\uZZZZ";`:               "",
	`sasl.jaas.config=Module password="p";`:     "",
	`sasl.jaas.config="Module required a=\"b";`: "",
}

func passwordIn(file string) (string, error) {
	properties, err := Parse(textfile.Decode([]byte(file)))
	if err != nil {
		return "", err
	}
	options, err := JAASOptions(properties["sasl.jaas.config"])
	return options["password"], err
}

func TestJavaFiles(t *testing.T) {
	for file, want := range javaCases {
		got, err := passwordIn(file)
		require.Equal(t, want, got, "%q", file)
		require.Equal(t, want == "", err != nil, "%q: %v", file, err)
	}
	// Java takes a byte order mark for a part of the first key, and loses that property.
	got, err := passwordIn("\ufeff" + module + `password="p";`)
	require.NoError(t, err)
	require.Equal(t, "p", got)
}

func TestLibrdkafkaFile(t *testing.T) {
	got, err := Parse([]byte("# comment\nsasl.username=u\n sasl.password = grö\\ße=\\ \nssl.ca.location=C:\\users\\ca.pem\n"))
	require.NoError(t, err)
	require.Equal(t, map[string]string{
		"sasl.username": "u", "sasl.password": `grö\ße=\`, "ssl.ca.location": `C:\users\ca.pem`,
	}, got)
}

// FuzzJAAS checks that no input causes a panic, and that any password survives quoting.
func FuzzJAAS(f *testing.F) {
	for file := range javaCases {
		f.Add(strings.TrimPrefix(file, "sasl.jaas.config="))
	}
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = JAASOptions(text)
		_, _ = passwordIn(text)
		options, err := JAASOptions(`Module required password="` + quote.Replace(text) + `";`)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"password": text}, options)
	})
}
