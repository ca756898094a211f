package kubernetes

import (
	"fmt"
	"net/http"
	"time"

	"k8s.io/client-go/rest"
)

// AwaitCredentials runs the kubeconfig's credential plugin, if it has one, without contacting the API server. client-go would run it
// during the first request, and a single sign-on would use up that request's time limit. client-go caches the result.
func (c *Cluster) AwaitCredentials(limit time.Duration) error {
	if c.config.ExecProvider == nil {
		return nil
	}
	transport, err := rest.HTTPWrappersForConfig(c.config, unsent{})
	if err != nil {
		return err
	}
	request, err := http.NewRequest(http.MethodGet, "/version", nil)
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { // client-go cannot cancel a plugin
		response, err := transport.RoundTrip(request)
		if err == nil {
			err = response.Body.Close()
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-time.After(limit):
		return fmt.Errorf("the credential plugin %s has not finished after %v; run kubectl once to sign in", c.config.ExecProvider.Command, limit)
	}
}

// unsent is a transport that answers every request itself.
type unsent struct{}

func (unsent) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}
