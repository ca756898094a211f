package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// configFlag is the name of the flag that specifies the configuration file. It also exists as an environment variable,
// but not as a YAML key.
const configFlag = "config"

// kafkaFlags maps the flags of Kafka's command-line tools to settings.
var kafkaFlags = map[string]string{
	"bootstrap-server": "kafka.bootstrap", "bootstrap-servers": "kafka.bootstrap",
	"bootstrap-controller": "metadata.controllers", "command-config": commandConfigKey,
}

// IsKafkaFlag reports whether name, without dashes, is a connection flag of Kafka's tools that a Loader accepts.
func IsKafkaFlag(name string) bool { return kafkaFlags[name] != "" }

// AcceptAliases makes flags accept each key of aliases in place of the flag that its value names. Earlier aliases
// stay valid.
func AcceptAliases(flags *pflag.FlagSet, aliases map[string]string) {
	earlier := flags.GetNormalizeFunc()
	flags.SetNormalizeFunc(func(f *pflag.FlagSet, name string) pflag.NormalizedName {
		return earlier(f, cmp.Or(aliases[name], name))
	})
}

// Loader collects a Config from a command line, the environment and a file.
type Loader struct {
	file  string
	flags []*argument
}

// argument holds a flag's raw values until the file and the environment have been applied.
type argument struct {
	setting      setting
	defaultValue string // the default, for help
	texts        []string
}

// NewLoader returns a Loader, and adds --config and one flag per setting to the given flag set, in help order.
func NewLoader(to *pflag.FlagSet) *Loader {
	l := new(Loader)
	AcceptAliases(to, kafkaFlags)
	to.StringVar(&l.file, configFlag, "",
		"YAML configuration `FILE`; flags and KRAFTSIDE_… environment variables override it")
	for _, s := range Default().settings() {
		// Every process on the host can read a command line, so secrets have no flags.
		if s.isSecret() {
			continue
		}
		f := &argument{setting: s, defaultValue: shown(s.value)}
		l.flags = append(l.flags, f)
		help := s.help
		if f.Type() != s.value.form() {
			help += "; one of " + strings.Join(f.Words(), ", ")
		}
		added := to.VarPF(f, s.key, "", help)
		if s.isBool() {
			added.NoOptDefVal = "true"
		}
	}
	return l
}

// Readable checks that the configured files can be opened. The error has one line per failure.
func (c *Config) Readable() error {
	var errs []error
	seen := make(map[string]bool) // the controllers may inherit a client property
	for _, s := range c.settings() {
		name, path := c.nameOf(s.key), shown(s.value)
		if s.value.form() != fileForm || path == "" || seen[name] {
			continue
		}
		seen[name] = true
		f, err := os.Open(path)
		if s.key == "http.token-file" && errors.Is(err, os.ErrNotExist) {
			continue // the server starts without it, and warns until it appears
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
			continue
		}
		_ = f.Close() // nothing was written
	}
	return errors.Join(errs...)
}

// Load reads and validates the configuration. The flags must already be parsed, and environ has the format of
// os.Environ. The error has one line per problem.
func (l *Loader) Load(environ []string) (*Config, error) {
	c, origins, err := l.read(environ)
	if err != nil {
		return nil, err // skip validation: conflicts may be due to the values that failed to parse
	}
	if err := c.derive(origins); err != nil {
		return nil, err
	}
	return c, nil
}

// derive fills in the settings that depend on others, and validates the result.
func (c *Config) derive(origins map[string]Origin) error {
	c.complete()
	_, offsetsSourceSet := origins["offsets.source"]
	c.completePolling(offsetsSourceSet)
	return c.Validate()
}

// load is like Load, but also returns the origin of each value.
func (l *Loader) load(environ []string) (*Config, map[string]Origin, error) {
	c, origins, err := l.read(environ)
	if err != nil {
		return nil, nil, err
	}
	before := make(map[string]string)
	for _, s := range c.settings() {
		before[s.key] = shown(s.value)
	}
	if err := c.derive(origins); err != nil {
		return nil, nil, err
	}
	for _, s := range c.settings() {
		if shown(s.value) != before[s.key] {
			origins[s.key] = Origin{From: FromSettings}
		}
	}
	return c, origins, nil
}

// LoadNotify is like Load, but does not require the settings that only a sidecar needs.
func (l *Loader) LoadNotify(environ []string) (*Config, error) {
	c, _, err := l.read(environ)
	if err != nil {
		return nil, err
	}
	return c, c.Notify.validate()
}

// Partial returns the valid settings, even if other settings are invalid.
func (l *Loader) Partial(environ []string) *Config {
	c, _, _ := l.read(environ) // Load reports the errors
	return c
}

// read builds a Config from the defaults, the file, the environment and the flags, without checking for conflicts
// between settings. It applies every valid value, and returns the origin of each value and the errors for the invalid
// values.
func (l *Loader) read(environ []string) (*Config, map[string]Origin, error) {
	c := Default()
	k := newKeys(c.settings())
	env, envErr := k.readEnvironment(environ)
	var fileErr error
	switch file := cmp.Or(l.file, env.file); {
	case strings.HasSuffix(file, ".properties"):
		c.Kafka.CommandConfig, k.origins[commandConfigKey] = file, Origin{FromFile, file}
	case file != "":
		fileErr = k.loadFile(file)
		c.Kafka.IsFromChart, c.Controllers.IsFromChart = k.isFromChart, k.isFromChart
		// A pipe cannot be read twice.
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
			c.Groups.RulesFile, c.Topics.RulesFile, c.Brokers.RulesFile = file, file, file
		}
	}
	err := errors.Join(fileErr, envErr, k.loadEnvironment(env), k.loadFlags(l.flags), k.loadCommandConfig(&c.Kafka))
	if k.overridesFile(groupRules.settingKey()) {
		c.Groups.RulesFile = ""
	}
	if k.overridesFile(topicRules.settingKey()) {
		c.Topics.RulesFile = ""
	}
	if k.overridesFile(brokerRules.settingKey()) {
		c.Brokers.RulesFile = ""
	}
	return c, k.origins, err
}

// overridesFile reports whether a flag or an environment variable has set a key.
func (k *keys) overridesFile(key string) bool {
	from := k.origins[key].From
	return from == FromEnvironment || from == FromFlag
}

// keys indexes settings by key.
type keys struct {
	settings []setting
	byKey    map[string]*setting
	origins  map[string]Origin // only for explicitly set keys
	// isFromChart is set if the configuration file begins with chartMark.
	isFromChart bool
}

func newKeys(settings []setting) *keys {
	k := &keys{settings: settings, byKey: map[string]*setting{}, origins: map[string]Origin{}}
	for i := range settings {
		k.byKey[settings[i].key] = &settings[i]
	}
	return k
}

func (k *keys) loadFlags(flags []*argument) error {
	var errs []error
	for _, f := range flags {
		if f.texts == nil {
			continue
		}
		s := k.byKey[f.setting.key]
		var all []string
		for _, text := range f.texts {
			all = append(all, split(s.value, text)...)
		}
		if err := s.value.set(all); err != nil {
			errs = append(errs, fmt.Errorf("--%s %w", s.key, err))
		}
		k.origins[s.key] = Origin{FromFlag, "--" + s.key}
	}
	return errors.Join(errs...)
}

// Set implements pflag.Value. A repeated list flag accumulates items. For other flags, the last value wins.
func (f *argument) Set(text string) error {
	if _, isList := f.setting.value.(*texts); !isList {
		f.texts = f.texts[:0]
	}
	f.texts = append(f.texts, text)
	return nil
}

// String implements pflag.Value. It returns the default if the flag was not set.
func (f *argument) String() string {
	if f.texts == nil {
		return f.defaultValue
	}
	return strings.Join(f.texts, ",")
}

// maxType is the maximum length of the value placeholder shown after a flag's name.
const maxType = 40

// Type implements pflag.Value. It returns the placeholder shown after the flag's name in help.
func (f *argument) Type() string {
	if form := f.setting.value.form(); len(form) <= maxType {
		return form
	}
	return "WORD"
}

// Words returns the valid values of an enumerated setting, for shell completion, or nil for other settings.
func (f *argument) Words() []string {
	if form := f.setting.value.form(); form == strings.ToLower(form) || len(form) > maxType {
		return strings.Split(form, "|")
	}
	return nil
}

// shown formats a value on one line, joining list items with commas.
func shown(v value) string {
	if rules, isRules := v.(*ruleList); isRules {
		return rules.line()
	}
	n := v.node()
	if len(n.Content) == 0 {
		return n.Value
	}
	var items []string
	for _, c := range n.Content {
		items = append(items, c.Value)
	}
	return strings.Join(items, ",")
}

// under returns the keys that are valid directly under a section, including subsections.
func (k *keys) under(section string) []string {
	var out []string
	for _, s := range k.settings {
		rest, in := strings.CutPrefix(s.key, section)
		if name, _, _ := strings.Cut(rest, "."); in && !s.isSecret() && !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}
