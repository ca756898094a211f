package command

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/internal/serve/web"
)

// demoListeners are the listeners on which the demo serves the recording. http and admin may be nil.
type demoListeners struct {
	// own is for the demo's own queries. They need a loopback address, which --http.listen may not be.
	own         net.Listener
	http, admin net.Listener
}

func listenForDemo(ctx context.Context, flags demoFlags) (l demoListeners, err error) {
	listen := func(address string) (net.Listener, error) { return new(net.ListenConfig).Listen(ctx, "tcp", address) }
	if l.own, err = listen("127.0.0.1:0"); err != nil || flags.once {
		return l, demoFailed(err)
	}
	if l.http, err = listen(flags.listen); err != nil {
		return l, cli.Errorf(cli.Failed, "demo: %w; change --http.listen, or use --once to run without a server", err)
	}
	if flags.admin == "" {
		return l, nil
	}
	if l.admin, err = listen(flags.admin); err != nil {
		return l, cli.Errorf(cli.Failed, "demo: %w; change --admin.listen (an empty value disables the endpoint)", err)
	}
	return l, nil
}

func (l demoListeners) close() {
	for _, one := range []net.Listener{l.own, l.http, l.admin} {
		if one != nil {
			_ = one.Close() // it was never used, or the server has already closed it
		}
	}
}

// serveDemo serves the part of the recording that has been played. stop shuts the servers down and waits for them.
func serveDemo(ctx context.Context, player *demo.Player, pods *recording.Snapshot, l demoListeners) (stop func() error, err error) {
	handler, err := demoHandler(player, pods)
	if err != nil {
		return nil, err
	}
	if pods != nil && hasKubernetes {
		handler = withRecordedPods(handler, l.own.Addr().String())
	}
	endpoint, err := admin.New(recording.Of(player).AdminOptions())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	served, serving := make(chan error, 3), 0
	serve := func(l net.Listener, run func(net.Listener) error) {
		if l != nil {
			serving++
			go func() { served <- run(l) }()
		}
	}
	serve(l.own, server.Serve)
	serve(l.http, server.Serve)
	serve(l.admin, func(l net.Listener) error { return endpoint.Serve(ctx, l) })
	return func() error {
		cancel()
		err := server.Close()
		for range serving {
			if failure := <-served; !errors.Is(failure, http.ErrServerClosed) {
				err = errors.Join(err, failure)
			}
		}
		return err
	}, nil
}

// demoSnapshot returns the last state of Kubernetes that was recorded before the replay stops, or nil if there is none.
// The player must not have started.
func demoSnapshot(player *demo.Player, until time.Duration) *recording.Snapshot {
	for _, s := range slices.Backward(recording.Of(player).Snapshots()) {
		if until == 0 || s.At <= player.Now().Add(until).UnixMilli() {
			return &s
		}
	}
	return nil
}

// demoHandler serves both sides of a recording: Kafka as far as it has been played, and Kubernetes as of a snapshot, which
// may be nil.
func demoHandler(player *demo.Player, s *recording.Snapshot) (http.Handler, error) {
	sidecar, err := web.New(recording.Of(player).WebOptions(programVersion()))
	if err != nil {
		return nil, err
	}
	var kubernetes http.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"message":"the pods were recorded only at the end; run the demo without --until"}`, http.StatusNotImplemented)
	})
	if s != nil {
		kubernetes = recordedKubernetes(s)
	}
	mux := http.NewServeMux()
	mux.Handle("/", sidecar)
	mux.Handle(recordedAPI+"/", web.ForThisHost(http.StripPrefix(recordedAPI, kubernetes)))
	return mux, nil
}

// replayUntil plays the start of the recording on a player of its own, and serves that moment while query runs.
func replayUntil(ctx context.Context, recorded *demo.Recording, until time.Duration, query func(server string) error) (err error) {
	own, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	listeners := demoListeners{own: own}
	defer listeners.close()
	player, err := demo.New(recorded, demo.Options{Until: until})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, player.Close()) }()
	if _, err := player.Play(ctx); err != nil {
		return err
	}
	stop, err := serveDemo(ctx, player, nil, listeners)
	if err != nil {
		return err
	}
	return errors.Join(query(own.Addr().String()), stop())
}
