package command

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// defaultServer is a variable so that tests do not query whatever listens at the real address.
var defaultServer = ask.DefaultServer

// sidecarFlags holds the flags that select which sidecars to query and how to connect to them.
type sidecarFlags struct {
	command    *cobra.Command
	targets    targetList
	allTargets bool
	given      target.Target
	timeout    time.Duration
	// onlyGroup is not a flag. A command sets it if all its requests are about one group, which shortens a one-shot query.
	onlyGroup string
}

func (s *sidecarFlags) addFlags(c *cobra.Command) {
	s.command = c
	f := c.Flags()
	f.SortFlags = false
	f.Var(&s.targets, "target", "`NAME` of a cluster saved with kraftside target add")
	addServerFlags(f, &s.given, []string{defaultServer})
	addDuration(c, &s.timeout, "timeout", ask.DefaultTimeout, "maximum `DURATION` to wait for a response")
	for name, variable := range config.ClientVariables {
		f.Lookup(name).Usage += " (" + variable + ")"
	}
	_ = c.RegisterFlagCompletionFunc("target", targetNames) // the flag exists
}

func addServerFlags(f *pflag.FlagSet, t *target.Target, servers []string) {
	f.StringSliceVar(&t.Servers, "server", servers, "`URL` of a kraftside instance; can be repeated")
	f.StringVar(&t.TokenFile, "token-file", "", "`FILE` whose first line is the instances' token (default for http:// URLs: "+ask.DefaultTokenFile+")")
	f.StringVar(&t.CAFile, "ca-file", "", "PEM `FILE` of the CAs that signed the instances' certificates")
	f.StringVar(&t.CertFile, "cert-file", "", "PEM `FILE` of the client certificate, for mTLS")
	f.StringVar(&t.KeyFile, "key-file", "", "PEM `FILE` of the client certificate's private key")
	f.StringVar(&t.ServerName, "server-name", "",
		"`NAME` to verify the instance's certificate against, if not the URL's host")
}

// connect returns a client for the selected target, and notes for the user. It works until the command's context is done.
func (s *sidecarFlags) connect(out *display.Output) (*ask.Client, []string, error) {
	t, err := s.chosen()
	if err != nil {
		return nil, nil, err
	}
	return s.connectTo(s.command.Context(), t, out)
}

func (s *sidecarFlags) connectTo(ctx context.Context, t *target.Target, out *display.Output) (*ask.Client, []string, error) {
	if s.timeout <= 0 {
		return nil, nil, cli.Errorf(cli.BadUsage, "%s: --timeout must be positive, got %v", s.command.Name(), s.timeout)
	}
	if len(t.Bootstrap) > 0 {
		return oneShotOf(t).connect(ctx, s.command.Name(), s.onlyGroup, out)
	}
	c := clientConfig(t)
	c.Timeout, c.NeedsSidecar = s.timeout, s.command.Flag("bootstrap-server") == nil
	if t.InKubernetes() {
		if err := forwardPort(ctx, t.Kubernetes, &c); err != nil {
			return nil, nil, err
		}
	}
	client, err := ask.New(c)
	return client, nil, err
}

// chosen returns the target to connect to, based on the flags, the environment and the targets file. If a target is
// selected by name, the other environment variables are ignored, because the token that they specify belongs to a
// different cluster.
func (s *sidecarFlags) chosen() (*target.Target, error) {
	name, server := s.targets.String(), s.command.Flags().Changed("server")
	if !server {
		name = cmp.Or(name, os.Getenv(config.ClientVariables["target"]))
	}
	switch {
	case len(s.targets) > 1:
		return nil, cli.Errorf(cli.BadUsage, "%s: specify one --target, because this command queries one cluster (got %s)",
			s.command.Name(), humanize.And(humanize.Names(s.targets)))
	case name == "":
		return &s.given, s.readEnvironment()
	case server:
		return nil, cli.Errorf(cli.BadUsage, "%s: specify either --target or --server, not both", s.command.Name())
	}
	t, err := target.Find(name)
	if err != nil {
		return nil, err
	}
	g := &s.given
	t.TokenFile, t.CAFile, t.ServerName = cmp.Or(g.TokenFile, t.TokenFile), cmp.Or(g.CAFile, t.CAFile),
		cmp.Or(g.ServerName, t.ServerName)
	t.CertFile, t.KeyFile = cmp.Or(g.CertFile, t.CertFile), cmp.Or(g.KeyFile, t.KeyFile)
	return t, nil
}

// readEnvironment sets each flag that was not specified from its environment variable.
func (s *sidecarFlags) readEnvironment() error {
	flags := s.command.Flags()
	for name, variable := range config.ClientVariables {
		value := os.Getenv(variable)
		if value == "" || flags.Changed(name) {
			continue
		}
		if err := flags.Set(name, value); err != nil {
			return cli.Errorf(cli.BadUsage, "%s: %w", variable, err)
		}
	}
	return nil
}

// clientConfig returns the client configuration for t. A sidecar behind a forwarded port is addressed as localhost, which
// the sidecar recognizes as its own host.
func clientConfig(t *target.Target) ask.Config {
	c := ask.Config{Servers: t.Servers, TokenFile: t.TokenFile, CAFile: t.CAFile, CertFile: t.CertFile,
		KeyFile: t.KeyFile, ServerName: t.ServerName}
	switch {
	case t.InKubernetes() && t.HasTLS():
		c.Servers = []string{"https://localhost"}
	case t.InKubernetes():
		c.Servers = []string{"http://localhost"}
	default:
		c.DefaultTokenFile = ask.DefaultTokenFile
	}
	return c
}
