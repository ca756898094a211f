//go:build e2e && unix

package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const realm = "EXAMPLE.TEST"

// kdc is an MIT Kerberos KDC on a loopback port. Its configuration, database and keytabs are in one directory.
type kdc struct {
	secretFiles
	address string
	root    string // the directory into which Debian's packages were extracted, or "" if Kerberos is installed
	process *exec.Cmd
}

// mitKerberos returns "" if the KDC is installed. Otherwise it returns a directory with Debian's packages extracted.
func mitKerberos(t *testing.T) string {
	if _, err := exec.LookPath("krb5kdc"); err == nil {
		return ""
	}
	dir, err := jvm.DebianPackages(t.Context(), "krb5", "krb5-kdc", "krb5-admin-server", "krb5-user", "libkrb5-3",
		"libkrb5support0", "libk5crypto3", "libgssapi-krb5-2", "libgssrpc4", "libkdb5-10", "libkadm5srv-mit12",
		"libverto1", "libverto-libev1", "libev4", "libss2")
	require.NoError(t, err, "krb5kdc is not installed")
	return dir
}

// startKDC creates a realm without principals and starts its KDC, which is stopped when the test ends.
func startKDC(t *testing.T) *kdc {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	k := &kdc{secretFiles: secretFiles{t.TempDir()}, address: fmt.Sprintf("127.0.0.1:%d", ports[0]), root: mitKerberos(t)}
	k.write(t, "krb5.conf", fmt.Appendf(nil, `[libdefaults]
default_realm = %[1]s
dns_lookup_kdc = false
dns_lookup_realm = false
udp_preference_limit = 1
[realms]
%[1]s = {
  kdc = %[2]s
}
`, realm, k.address))
	modules := ""
	for _, dir := range k.glob(t, "usr/lib/*/krb5/plugins/kdb") {
		modules = "db_module_dir = " + dir
	}
	k.write(t, "kdc.conf", fmt.Appendf(nil, `[kdcdefaults]
kdc_listen = ""
kdc_tcp_listen = %[2]s
[realms]
%[1]s = {
  database_name = %[3]s/principal
  key_stash_file = %[3]s/stash
}
[dbmodules]
%[4]s
[logging]
default = FILE:%[3]s/kdc.log
`, realm, k.address, k.dir, modules))
	k.run(t, "kdb5_util", "create", "-s", "-P", "master")
	t.Cleanup(k.stop)
	k.start(t)
	return k
}

// glob returns the matching paths in the extracted packages.
func (k *kdc) glob(t *testing.T, patterns ...string) (paths []string) {
	if k.root == "" {
		return nil
	}
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(k.root, pattern))
		require.NoError(t, err)
		paths = append(paths, found...)
	}
	return paths
}

func (k *kdc) command(t *testing.T, name string, args ...string) *exec.Cmd {
	for _, path := range k.glob(t, "usr/*bin/"+name) {
		name = path
	}
	cmd := exec.Command(name, args...)
	cmd.Dir = k.dir
	cmd.Env = append(os.Environ(), "KRB5_CONFIG="+k.path("krb5.conf"), "KRB5_KDC_PROFILE="+k.path("kdc.conf"),
		"LD_LIBRARY_PATH="+strings.Join(k.glob(t, "usr/lib/*-linux-gnu", "lib/*-linux-gnu"), ":"))
	jvm.DieWithParent(cmd)
	return cmd
}

func (k *kdc) run(t *testing.T, name string, args ...string) {
	t.Helper()
	out, err := k.command(t, name, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// admin runs a kadmin command.
func (k *kdc) admin(t *testing.T, command string) {
	t.Helper()
	k.run(t, "kadmin.local", append([]string{"-p", "admin"}, strings.Fields(command)...)...)
}

// newKeys gives a principal new random keys, and replaces the keytab with the given name. options are for ktadd.
func (k *kdc) newKeys(t *testing.T, principal, keytab, options string) string {
	k.admin(t, "ktadd -k new.keytab "+options+" "+principal)
	require.NoError(t, os.Rename(k.path("new.keytab"), k.path(keytab)))
	return k.path(keytab)
}

func (k *kdc) start(t *testing.T) {
	k.process = k.command(t, "krb5kdc", "-n")
	require.NoError(t, k.process.Start())
	eventually(t, "the KDC listens", func() error {
		conn, err := net.Dial("tcp", k.address)
		if err != nil {
			return fmt.Errorf("%w\n%s", err, k.read(t, "kdc.log"))
		}
		return conn.Close()
	})
}

func (k *kdc) stop() {
	if k.process != nil && k.process.Process != nil {
		_ = k.process.Process.Kill() // it may have exited already
		_ = k.process.Wait()
	}
	k.process = nil
}

// requests returns the number of requests of a kind, AS_REQ or TGS_REQ, for which the KDC issued a ticket to a client.
func (k *kdc) requests(t *testing.T, kind, client string) (n int) {
	for line := range strings.Lines(string(k.read(t, "kdc.log"))) {
		if strings.Contains(line, kind) && strings.Contains(line, "ISSUE") && strings.Contains(line, client+"@"+realm+" for") {
			n++
		}
	}
	return n
}
