package kafkaclient

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient/certfile"
	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// clientTLS builds the TLS configuration from the current contents of the certificate files.
func (a *Access) clientTLS(address string) (*tls.Config, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	roots, _, err := a.roots()
	if err != nil {
		return nil, err
	}
	name := cmp.Or(a.security.TLS.ServerName, host)
	c := &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: name,
		InsecureSkipVerify: true, // VerifyConnection replaces the default verification
		VerifyConnection:   func(s tls.ConnectionState) error { return a.verify(s.PeerCertificates, roots, name) },
	}
	pair, err := a.keyPair()
	if pair != nil {
		// With Certificates, crypto/tls would withhold a certificate that does not match the server's list of CAs. The
		// server would then report a missing certificate instead of what is wrong with this one.
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair, nil }
	}
	return c, err
}

// verify checks a server's certificate chain. It differs from crypto/tls only in the name check, which can be disabled.
// Like Java, it uses the common name of a certificate that has no DNS names, unless a CA restricts the names that it
// may sign, because that restriction is not checked for a common name.
func (a *Access) verify(chain []*x509.Certificate, roots *x509.CertPool, name string) error {
	if len(chain) == 0 {
		return errors.New("the server sent no certificate")
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	verified, err := chain[0].Verify(o)
	if err != nil || a.security.TLS.SkipNameCheck {
		return err
	}
	leaf := *chain[0]
	restricts := func(c *x509.Certificate) bool { return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0 }
	if len(leaf.DNSNames) == 0 && !slices.ContainsFunc(slices.Concat(verified...), restricts) {
		leaf.DNSNames = []string{leaf.Subject.CommonName}
	}
	return leaf.VerifyHostname(name)
}

// roots returns the trusted CAs and the format that they were in. The pool is nil for the system trust store.
func (a *Access) roots() (pool *x509.CertPool, format string, err error) {
	t := &a.security.TLS
	return a.trustStore("tls.ca", t.CAFile, t.CAText, t.CAPassword)
}

// trustStore reads CAs from path or, if path is empty, from text. The pool is nil if both are empty. setting is the
// common prefix of the -file and -password settings.
func (a *Access) trustStore(
	setting, path string, text, password config.Secret,
) (pool *x509.CertPool, format string, err error) {
	content, err := fileOrText(path, text)
	if info, statErr := os.Stat(path); statErr == nil && info.IsDir() {
		content, err = readCADirectory(path)
	}
	if err == nil && content == nil {
		return nil, "", nil
	}
	var certs []*x509.Certificate
	if err == nil {
		certs, err = certfile.Trusted(content, string(password))
		err = inFile(path, err)
	}
	if errors.Is(err, certfile.ErrPassword) {
		return nil, "", a.fileError(err, setting+"-file", setting+"-password")
	} else if err != nil {
		return nil, "", a.fileError(err, setting+"-file")
	}
	pool = x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool, certfile.Format(content), nil
}

// hashedName matches the file names that openssl rehash creates for certificates.
var hashedName = regexp.MustCompile(`^[0-9a-f]{8}\.\d+$`)

// readCADirectory returns the PEM certificates in a directory, and is never nil without an error. If any file has a
// hashed name, it reads only those files, because OpenSSL, and therefore librdkafka, trusts no others.
func readCADirectory(dir string) ([]byte, error) {
	entries, err := os.ReadDir(dir)
	hashed := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return hashedName.MatchString(e.Name()) })
	all := []byte{}
	for _, e := range entries {
		if hashed && !hashedName.MatchString(e.Name()) {
			continue
		}
		// Subdirectories, broken links and unreadable private keys are common next to certificates.
		path := filepath.Join(dir, e.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if content, err := readFile(path); err == nil {
			all = append(all, certfile.JoinPEM(content, nil)...)
		}
	}
	return all, err
}

// keyPair returns the client certificate, or nil if none is configured.
func (a *Access) keyPair() (*tls.Certificate, error) {
	t := &a.security.TLS
	if !t.HasCertificate() {
		return nil, nil
	}
	settings := []string{"tls.keystore-file"}
	content, err := fileOrText(t.KeystoreFile, "")
	if t.KeystoreFile == "" {
		cert, certErr := fileOrText(t.CertFile, t.CertText)
		key, keyErr := fileOrText(t.KeyFile, t.KeyText)
		content = certfile.JoinPEM(cert, key)
		settings, err = []string{"tls.cert-file", "tls.key-file"}, cmp.Or(certErr, keyErr)
	}
	if err != nil {
		return nil, a.fileError(err, settings...)
	}
	pair, err := certfile.KeyPair(content, string(t.KeystorePassword), string(t.KeyPassword))
	if errors.Is(err, certfile.ErrPassword) {
		settings = append(settings, "tls.key-password")
		if t.KeystoreFile != "" {
			settings = append(settings, "tls.keystore-password")
		}
	}
	if err != nil {
		return nil, a.fileError(inFile(cmp.Or(t.KeystoreFile, t.KeyFile), err), settings...)
	}
	return pair, nil
}

// fileOrText returns the content of the file at path or, if path is empty, text. It returns nil if both are empty.
func fileOrText(path string, text config.Secret) ([]byte, error) {
	switch {
	case path != "":
		return textfile.ReadBytes(path, maxFile)
	case text != "":
		return []byte(text), nil
	}
	return nil, nil
}

func inFile(path string, err error) error {
	if path == "" || err == nil {
		return err
	}
	return fmt.Errorf("%s: %w", path, err)
}

// CheckFiles decodes the configured certificates and credentials without connecting. It returns one note for each that
// is unusable, and for a trust store that is not in PEM format.
func (a *Access) CheckFiles() (notes []string) {
	errs := []error{a.checkLogin()}
	if a.security.TLS.Enabled == config.On {
		_, format, rootsErr := a.roots()
		if format != "" && format != certfile.PEM {
			notes = append(notes, fmt.Sprintf("%s: read as a %s trust store", a.set("tls.ca-file"), format))
		}
		_, pairErr := a.keyPair()
		errs = append(errs, rootsErr, pairErr)
	}
	for _, err := range errs {
		if err != nil {
			notes = append(notes, err.Error())
		}
	}
	return notes
}
