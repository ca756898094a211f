package command

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/pkg/browser"
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/serve/ui"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
)

// uiPort is the web UI's default port. It is fixed so that links shared by colleagues, dashboards and runbooks work
// for everyone.
const uiPort = 9463

func uiCommand(out *display.Output) *cobra.Command {
	var s sidecarFlags
	var port uint16
	var noBrowser bool
	var place target.Pods
	var clientLog clientLogFlags
	c := &cobra.Command{
		Use:   "ui",
		Short: "Open the web UI in a browser",
		Long: `ui serves the web UI on this machine, with a proxy to an instance, and opens it in a browser. The proxy connects with
your credentials, and fails over to another instance if one becomes unreachable. To keep other users of this machine
out, it serves data only to a browser that has opened the printed URL, which contains a token.
If the default port is in use, ui picks a free one. With several targets, it opens an overview of the clusters.`,
		Example: `  kraftside ui --target prod
  kraftside ui --server broker-1:9464 --token-file token --no-browser`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			token := newUIToken()
			page, targets, err := s.page(out, token)
			if err != nil {
				return err
			}
			l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil && !c.Flags().Changed("port") {
				l, err = net.Listen("tcp", "127.0.0.1:0") // another cluster's web UI may be using the port
			}
			if err != nil {
				return cli.Errorf(cli.Failed, "ui: %w; use --port to choose another port", err)
			}
			var flags, podsFlags []string
			for _, flag := range flagArgs(c, targets != nil) {
				if name := flagName(flag); slices.Contains(podsFlagNames, name) {
					podsFlags = append(podsFlags, flag)
				} else if name != "port" && name != "no-browser" {
					flags = append(flags, flag)
				}
			}
			return serveUI(c.Context(), out, l, page, newLocalRoutes(token, flags, podsFlags, targets, out.Now), !noBrowser)
		},
	}
	c.Flags().Uint16Var(&port, "port", uiPort, "local `PORT` to listen on; 0 picks a free port")
	c.Flags().BoolVar(&noBrowser, "no-browser", false, "print the URL without opening a browser")
	addPodsPlace(c, &place, "")
	clientLog.addQuotesFlag(c, true)
	s.addFlags(c)
	s.acceptSeveral()
	return c
}

// page returns the web UI, and the names of the targets if there are several.
func (s *sidecarFlags) page(out *display.Output, token uiToken) (_ http.Handler, targets []string, _ error) {
	if clusters, err := s.clusters(); err != nil {
		return nil, nil, err
	} else if clusters != nil {
		for _, c := range clusters {
			targets = append(targets, c.name)
		}
		return clustersPage(clusters, token), targets, nil
	}
	client, _, err := s.connect(out)
	if err != nil {
		return nil, nil, err
	}
	proxy, err := client.Page(s.command.Context())
	return ownPage("/", proxy, token), nil, err
}

// ownPage serves this binary's web UI, and passes the requests that match pattern to a sidecar if they have the token. A
// sidecar's own script could read other clusters, or the pods, with the user's credentials, so its responses cannot run any.
func ownPage(pattern string, sidecar http.Handler, token uiToken) http.Handler {
	page := http.NewServeMux()
	for file, h := range ui.Routes() {
		page.Handle(file, h)
	}
	page.Handle(pattern, token.require(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "sandbox; default-src 'none'")
		sidecar.ServeHTTP(w, r)
	}))
	return page
}

// serveUI serves the web UI until the process is interrupted.
func serveUI(ctx context.Context, out *display.Output, l net.Listener, page http.Handler, local *localRoutes, open bool) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	address := fmt.Sprintf("http://%s/", l.Addr())
	withToken := address + "#/?token=" + string(local.token)
	if err := out.Print(map[string]string{"url": address, "urlWithToken": withToken}, func(t *display.Text) {
		t.Printf("Serving the web UI at %s (press Ctrl-C to stop).\n", withToken)
	}); err != nil {
		return errors.Join(err, l.Close())
	}
	if open {
		go func() { // some browsers block until they are closed
			if err := browser.OpenURL(address + "#/?token=" + local.ticket); err != nil {
				fmt.Fprintf(out.Err, "kraftside: note: cannot open a browser: %v; open the URL manually\n", err)
			}
		}()
	}
	server := &http.Server{Handler: web.ForThisHost(local.mount(page)), ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // the error only concerns connections that are being dropped
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
