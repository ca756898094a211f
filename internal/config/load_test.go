package config

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
)

// load loads a configuration from YAML, environment variables and flags. It writes a file only if yamlText is not
// empty.
func load(t *testing.T, yamlText string, environ []string, args ...string) (*Config, error) {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	l := NewLoader(flags)
	if yamlText != "" {
		path := filepath.Join(t.TempDir(), "kraftside.yaml")
		require.NoError(t, os.WriteFile(path, []byte(yamlText), 0o600))
		args = append([]string{"--config", path}, args...)
	}
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	return l.Load(environ)
}

// In the files under testdata/load, lines that start with -- are flags, lines that start with KRAFTSIDE_ are
// environment variables, and the rest is the YAML file. The output lists the values that differ from the defaults.
func TestLoad(t *testing.T) {
	datadriven.Walk(t, "testdata/load", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var args, environ, lines []string
			for line := range strings.SplitSeq(d.Input, "\n") {
				switch {
				case strings.HasPrefix(line, "--"):
					args = append(args, line)
				case strings.HasPrefix(line, variablePrefix):
					environ = append(environ, line)
				default:
					lines = append(lines, line)
				}
			}
			c, err := load(t, strings.Join(lines, "\n"), environ, args...)
			if err != nil {
				return inTestDir.ReplaceAllString(err.Error(), "") + "\n"
			}
			return differences(c)
		})
	})
}

func differences(c *Config) string {
	var b strings.Builder
	defaultValue := Default()
	defaultValue.complete()
	other := defaultValue.settings()
	for i, s := range c.settings() {
		if shown(s.value) != shown(other[i].value) {
			fmt.Fprintf(&b, "%s = %s\n", s.key, shown(s.value))
		}
	}
	return b.String()
}

// samples holds two values for each setting syntax.
var samples = map[string][2]string{
	"ID": {"0", "7"}, "NAME": {"a b", "true"}, "DIR": {"/d/1", "#d"}, "FILE": {"/f/1", "f: 2"},
	"HOST:PORT,…": {"a:1,[::1]:65535", "b:9"}, "[ID@]HOST:PORT,…": {"1@a:1,b:2", "c:3"}, "DIR,…": {"/a,/b", "/c"},
	"[HOST]:PORT": {":0", "h:9464"}, "HOST[:PORT]": {"{host}:1", "s-{id}.x"},
	"PORT": {"9200", "0"}, "MECHANISM,…": {"PLAIN,SCRAM-SHA-256", "OAUTHBEARER"}, "FILE|URL": {"/f", "https://h/keys"},
	"PRINCIPAL,…": {"User:a,User:b", "User:CN=c"}, "SIZE": {"3MiB", "1000000"}, "SECRET": {"s1", "s2"},
	"TEMPLATE": {"http://h/trace/{traceId}", "https://h/?id={traceId}"},
	"URL":      {"http://h:4317", "https://h/base"}, "DURATION": {"1m30s", "2h"},
	"ARN": {"arn:aws:iam::1:role/a", "arn:b"}, "REGION": {"us-east-1", "eu-west-1"}, "SESSION": {"a@b", "cd"},
	"SCOPE": {"a b", "c"}, "KEY=VALUE,…": {"a=1,b=2", "c=3"}, "NUMBER": {"0", "7"}, "EXPRESSION": {"^a|b$", "[x]{1,2}"},
	"TOPIC,…": {"a-status,b.status", "c"}, "FILE,…": {"/a.log,/b.log", "/c"},
	"RULES": {"[{match: ^a, labels: {team: b}, max-lag: 5m}]", "[{match: b$, ignore: true}, {match: c, ignore: false}]"},
}

func samplesOf(v value) ([2]string, bool) {
	some, ok := samples[v.form()]
	if rules, isRules := v.(*ruleList); isRules && rules.kind == brokerRules {
		some[0], some[1] = "[{match: a, ignore: false}]", "[{match: b, ignore: false}, {match: c, ignore: false}]"
	} else if isRules {
		some[0] = strings.Replace(some[0], "max-lag", rules.kind.objectiveKey, 1)
	}
	return some, ok
}

func sample(v value, n int) string {
	if s, ok := samplesOf(v); ok {
		return s[n]
	}
	words := strings.Split(v.form(), "|")
	return words[len(words)-2+n] // there are at least two choices, and the first may be the default
}

// Every setting can come from the file, the environment or a flag, in increasing order of precedence. A secret can come
// only from the environment.
func TestEverySettingEverywhere(t *testing.T) {
	for _, s := range Default().settings() {
		first, second := sample(s.value, 0), sample(s.value, 1)
		get := func(c *Config) string { return shown(newKeys(c.settings()).byKey[s.key].value) }
		env := variable(s.key) + "="
		if s.isSecret() {
			_, err := read(t, s.key+": x", nil)
			require.ErrorContains(t, err, s.key+" is a secret and cannot be set in the configuration file")
			_, err = read(t, "", nil, "--"+s.key+"=x")
			require.ErrorContains(t, err, "unknown flag")
			c, err := read(t, "", []string{env + first})
			require.NoError(t, err)
			require.Equal(t, redacted, get(c))
			continue
		}
		want := func(text string, c *Config, err error) {
			t.Helper()
			require.NoError(t, err)
			if text == "1000000" {
				text = "1MB" // sizes are shown with the largest unit
			}
			require.Equal(t, strings.Join(split(s.value, text), ","), get(c), s.key)
		}
		quoted := func(text string) string {
			if strings.HasSuffix(s.value.form(), ",…") {
				return "['" + strings.ReplaceAll(text, ",", "', '") + "']"
			}
			return "'" + text + "'"
		}
		c, err := read(t, s.key+": "+quoted(first), nil)
		want(first, c, err)
		c, err = read(t, s.key+": "+quoted(first), []string{env + second})
		want(second, c, err)
		c, err = read(t, s.key+": "+quoted(first), []string{env + first}, "--"+s.key+"="+second)
		want(second, c, err)
		c, err = read(t, "", []string{env + second}, "--"+s.key, "--"+s.key+"="+first)
		if s.isBool() {
			want(first, c, err)
		}
	}
}

// read is like load, but skips cross-setting validation.
func read(t *testing.T, yamlText string, environ []string, args ...string) (*Config, error) {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	l := NewLoader(flags)
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	c := Default()
	k := newKeys(c.settings())
	if yamlText != "" {
		path := filepath.Join(t.TempDir(), "kraftside.yaml")
		require.NoError(t, os.WriteFile(path, []byte(yamlText), 0o600))
		if err := k.loadFile(path); err != nil {
			return nil, err
		}
	}
	env, err := k.readEnvironment(environ)
	require.NoError(t, err)
	if err := k.loadEnvironment(env); err != nil {
		return nil, err
	}
	return c, k.loadFlags(l.flags)
}

// Loading the effective configuration yields the same configuration.
func TestEffective(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	valid := 0
	for range sampling.Pick(10_000, 2000) {
		c := Default()
		c.Metadata.Controllers, c.Kafka.Bootstrap = []string{"c:1"}, []string{"a:1"} // required for a valid configuration
		for _, s := range c.settings() {
			text, oneIn := sample(s.value, random.IntN(2)), 9
			sasl := &c.Kafka.SASL
			if strings.HasPrefix(s.key, "controllers.") {
				sasl = &c.Controllers.SASL
			}
			switch isKerberos, isAWS := strings.Contains(s.key, ".kerberos."), strings.Contains(s.key, ".aws."); {
			case strings.HasSuffix(s.key, ".sasl.mechanism"):
				words := strings.Split(s.value.form(), "|")
				text = words[random.IntN(len(words))]
			case isKerberos && sasl.Mechanism == GSSAPI, isAWS && sasl.Mechanism == AWSMSKIAM:
				oneIn = 2
			case isKerberos, isAWS && sasl.Mechanism != OAuthBearer:
				continue // these settings are invalid with any other mechanism
			}
			if !s.isSecret() && s.key != commandConfigKey && random.IntN(oneIn) == 0 {
				require.NoError(t, s.value.set(split(s.value, text)))
			}
		}
		c.complete()
		c.completePolling(true)
		if c.Validate() != nil {
			continue
		}
		valid++
		text, err := c.Effective()
		require.NoError(t, err)
		again, err := load(t, text, nil)
		require.NoError(t, err, text)
		again.Groups.RulesFile, again.Topics.RulesFile, again.Brokers.RulesFile = "", "", "" // not settings
		require.Equal(t, c, again, text)
	}
	require.Greater(t, valid, sampling.Pick(100, 20))
}

func TestEffectiveText(t *testing.T) {
	c, err := load(t, "", []string{"KRAFTSIDE_KAFKA_SASL_PASSWORD=hunter2"}, "--kafka.bootstrap=a:1,b:2",
		"--metadata.controllers=3@c:9093",
		"--kafka.sasl.mechanism=SCRAM-SHA-512", "--kafka.sasl.username=on", "--kafka.tls.enabled",
		"--cluster-name=\x1b[2J")
	require.NoError(t, err)
	text, err := c.Effective()
	require.NoError(t, err)
	golden(t, "testdata/effective.yaml", text)
}

// No printed form of a configuration contains a secret.
func TestSecretIsNotShown(t *testing.T) {
	c, err := load(t, "", []string{"KRAFTSIDE_CONTROLLERS_SASL_PASSWORD=hunter2"}, "--kafka.bootstrap=a:1",
		"--metadata.controllers=c:9093",
		"--controllers.sasl.mechanism=PLAIN", "--controllers.sasl.username=u")
	require.NoError(t, err)
	require.Equal(t, "hunter2", string(c.Controllers.SASL.Password))
	text, err := c.Effective()
	require.NoError(t, err)
	require.Contains(t, text, "password: '[redacted]'")
	json, err := c.Controllers.SASL.Password.MarshalText()
	require.NoError(t, err)
	text += string(json)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x"} {
		text += fmt.Sprintf(verb, *c)
	}
	require.NotContains(t, text, "hunter2")
	require.NotContains(t, text, fmt.Sprintf("%x", "hunter2"))
}

func TestManualURL(t *testing.T) {
	for _, url := range []string{"docs", "ftp://h/docs", "https://", "https://h/docs?x=1", "https://h/#docs", "https://u:p@h/docs"} {
		_, err := read(t, "", nil, "--manual-url="+url)
		require.ErrorContains(t, err, "expected an http:// or https:// URL", url)
	}
	c, err := read(t, "manual-url: https://h/a/docs/", nil)
	require.NoError(t, err)
	require.Equal(t, "https://h/a/docs/", c.ManualURL)
}

func TestBytes(t *testing.T) {
	for in, want := range map[string]Bytes{
		"0": 0, "4096": 4096, "10MiB": 10 << 20, "10 mib": 10 << 20, "1KB": 1000, "2GB": 2e9, "1TiB": 1 << 40, "7b": 7,
		"8388607TiB": 8388607 << 40, "9223372036854775807": 1<<63 - 1, "1Gi": 1 << 30, "512M": 512e6, "1.5GiB": 3 << 29,
		"0.1gb": 1e8,
	} {
		b, ok := parseBytes(in)
		require.True(t, ok, in)
		require.Equal(t, want, b, in)
		back, ok := parseBytes(b.String())
		require.True(t, ok, b.String())
		require.Equal(t, b, back)
	}
	for _, in := range []string{"", "MiB", "-1", "+1", "1.5", "1.3KiB", "1.5.5GiB", "1.-5GiB", "1e6", "0x10", "8388608TiB", "9223372036854775808", "10 floz", "1 2"} {
		_, ok := parseBytes(in)
		require.False(t, ok, in)
	}
}

func TestFileThatCannotBeRead(t *testing.T) {
	_, err := load(t, "", []string{"KRAFTSIDE_CONFIG=testdata/none.yaml"})
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, err, "read the configuration: ")
	_, err = load(t, "log.level: warn\n---\nlog.level: info", nil)
	require.ErrorContains(t, err, "the file contains more than one YAML document")
	_, err = load(t, "#"+strings.Repeat("-", maxFile), nil)
	require.ErrorContains(t, err, "is larger than 1048576 bytes")
}

// FuzzFile checks that any input either loads or produces an error that names the file.
func FuzzFile(f *testing.F) {
	f.Add("kafka: {bootstrap: [a:1]}\nmetadata:\n  controllers: b:2")
	f.Add("a: &a {kafka: *a}\nkafka: &b {tls: *b}")
	f.Add("x.: 1\nkafka.tls.x..y: 1\n? [x]\n: y\n<<: {kafka: 1}\n---\n...")
	f.Fuzz(func(t *testing.T, text string) {
		c := Default()
		if err := newKeys(c.settings()).parseFile("f.yaml", []byte(text)); err != nil {
			require.Contains(t, err.Error(), "f.yaml")
			return
		}
		c.complete()
		_ = c.Validate()
		_, err := c.Effective()
		require.NoError(t, err)
	})
}

// Every value reports its origin, and a secret reports nothing else.
func TestExplain(t *testing.T) {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	l := NewLoader(flags)
	path := filepath.Join(t.TempDir(), "k.yaml")
	require.NoError(t, os.WriteFile(path, []byte(
		"kafka:\n  bootstrap: a:1\n  sasl: {mechanism: PLAIN, username: u}\nlog.level: warn\nlog.format: json"), 0o600))
	require.NoError(t, flags.Parse([]string{"--config", path, "--metadata.controllers=c:1", "--log.format=text"}))
	e, err := l.Explain([]string{"KRAFTSIDE_KAFKA_SASL_PASSWORD=hunter2", "KRAFTSIDE_LOG_LEVEL=error"})
	require.NoError(t, err)
	got := make(map[string]string)
	for _, s := range e.Settings() {
		got[s.Key] = s.Value + " of " + string(s.From)
		if s.Place != nil {
			got[s.Key] += " " + strings.TrimPrefix(*s.Place, filepath.Dir(path))
		}
	}
	for key, want := range map[string]string{
		"kafka.bootstrap": "a:1 of file /k.yaml:2", "log.level": "error of environment KRAFTSIDE_LOG_LEVEL",
		"log.format":      "text of flag --log.format",
		"store.max-bytes": "512MiB of default", "controllers.sasl.username": "u of settings",
		"kafka.tls.enabled":   "false of settings",
		"kafka.sasl.password": redacted + " of environment KRAFTSIDE_KAFKA_SASL_PASSWORD",
	} {
		require.Equal(t, want, got[key], key)
	}
	text, err := e.Text()
	require.NoError(t, err)
	require.Contains(t, text, "level: error # KRAFTSIDE_LOG_LEVEL\n")
	require.NotContains(t, text, "hunter2")
}
