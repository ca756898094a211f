// Package target stores a user's named clusters, each with the settings for connecting to its sidecars.
package target

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Target describes how to reach a cluster's sidecars, by URL or through their pods, or else its brokers.
// It holds file paths, never secrets.
type Target struct {
	Servers    []string   `yaml:"servers,omitempty" json:"servers,omitempty"`
	Kubernetes Kubernetes `yaml:"kubernetes,omitempty" json:"kubernetes,omitzero"`
	TokenFile  string     `yaml:"token-file,omitempty" json:"tokenFile,omitempty"`
	CAFile     string     `yaml:"ca-file,omitempty" json:"caFile,omitempty"`
	CertFile   string     `yaml:"cert-file,omitempty" json:"certFile,omitempty"`
	KeyFile    string     `yaml:"key-file,omitempty" json:"keyFile,omitempty"`
	ServerName string     `yaml:"server-name,omitempty" json:"serverName,omitempty"`

	Bootstrap     []string `yaml:"bootstrap-servers,omitempty" json:"bootstrapServers,omitempty"`
	CommandConfig string   `yaml:"command-config,omitempty" json:"commandConfig,omitempty"`

	Pods Pods `yaml:"pods,omitempty" json:"pods,omitzero"`
}

// Pods says where the cluster's consumers run. Without a kubeconfig and a context, they run where the sidecars do.
type Pods struct {
	Kubeconfig string   `yaml:"kubeconfig,omitempty" json:"kubeconfig,omitempty"`
	Context    string   `yaml:"context,omitempty" json:"context,omitempty"`
	Namespaces []string `yaml:"namespaces,omitempty" json:"namespaces,omitempty"`
}

// Kubernetes selects the pods that run the sidecars. Empty fields default as they do in kubectl.
type Kubernetes struct {
	Kubeconfig string `yaml:"kubeconfig,omitempty" json:"kubeconfig,omitempty"`
	Context    string `yaml:"context,omitempty" json:"context,omitempty"`
	Namespace  string `yaml:"namespace,omitempty" json:"namespace,omitempty"`
	// Cluster is the chart's cluster value. It may be empty if the namespace has only one Kafka cluster.
	Cluster string `yaml:"cluster,omitempty" json:"cluster,omitempty"`
}

// InKubernetes reports whether the target's sidecars are reached by forwarding a port through the Kubernetes API
// server.
func (t *Target) InKubernetes() bool { return t.Kubernetes != Kubernetes{} }

// HasTLS reports whether any TLS setting is present, which implies that the sidecars use TLS.
func (t *Target) HasTLS() bool { return t.CAFile+t.CertFile+t.ServerName != "" }

var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

// Check validates the target and its name.
func (t *Target) Check(name string) error {
	hasSidecars, hasSidecarCredentials := t.InKubernetes() || len(t.Servers) > 0, t.HasTLS() || t.TokenFile+t.KeyFile != ""
	switch {
	case !plainName.MatchString(name):
		return fmt.Errorf("invalid target name %.80q: use up to 63 letters, digits, hyphens, underscores and dots, "+
			"starting with a letter or digit", name)
	case t.InKubernetes() && len(t.Servers) > 0:
		return fmt.Errorf("target %s has both a server and Kubernetes settings; specify only one", name)
	case len(t.Bootstrap) > 0 && (hasSidecars || hasSidecarCredentials):
		return fmt.Errorf("target %s has both a bootstrap server and settings for kraftside instances; a broker's credentials belong in command-config", name)
	case len(t.Bootstrap) == 0 && t.CommandConfig != "":
		return fmt.Errorf("target %s has a command-config, but no bootstrap server", name)
	case len(t.Bootstrap) == 0 && !hasSidecars:
		return fmt.Errorf("target %s needs a server, a bootstrap server, or a Kubernetes context, namespace or cluster", name)
	}
	return nil
}

// Anchor makes the target's file paths absolute, resolving relative paths against dir.
func (t *Target) Anchor(dir string) (err error) {
	for _, file := range []*string{&t.CommandConfig, &t.TokenFile, &t.CAFile, &t.CertFile, &t.KeyFile, &t.Kubernetes.Kubeconfig, &t.Pods.Kubeconfig} {
		var failed error
		if rest, ok := strings.CutPrefix(*file, "~/"); ok {
			*file, failed = os.UserHomeDir()
			*file = filepath.Join(*file, rest)
		} else if *file != "" && !filepath.IsAbs(*file) {
			*file, failed = filepath.Abs(filepath.Join(dir, *file))
		}
		err = errors.Join(err, failed)
	}
	return err
}
