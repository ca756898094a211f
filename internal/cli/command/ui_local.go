package command

import (
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// localPath is the prefix of the routes that read the application's side. internal/serve/ui/src/local.ts calls them.
const localPath = "/-/local/"

// localRoutes lets the web UI run explain with the user's kubeconfig, or with a log.
type localRoutes struct {
	// flags selects the cluster, unless there are several targets, and may disable quotes. podsFlags says where the consumers run.
	flags, podsFlags, targets []string
	now                       func() time.Time

	token uiToken
	// ticket can be exchanged for the token once, until ticketExpiry. It is for the browser's command line, which other users can read.
	ticket       string
	ticketExpiry time.Time
	isSpent      atomic.Bool
	running      chan struct{}
}

// ticketLifetime leaves a browser time to start. If it never opens the URL, the ticket must not stay valid in the process list.
const ticketLifetime = time.Minute

func newLocalRoutes(token uiToken, flags, podsFlags, targets []string, now func() time.Time) *localRoutes {
	return &localRoutes{
		flags: flags, podsFlags: podsFlags, targets: targets, now: now, running: make(chan struct{}, 1),
		token: token, ticket: rand.Text(), ticketExpiry: now().Add(ticketLifetime),
	}
}

// redeemTicket reports whether a request presents the ticket while it is valid, and spends the ticket if so. Another user
// could read the ticket and be faster than the browser, so the request must also come from this user.
func (l *localRoutes) redeemTicket(r *http.Request) bool {
	return presents(r, l.ticket) && web.IsFromOwnUser(r) && l.now().Before(l.ticketExpiry) && !l.isSpent.Swap(true)
}

func (l *localRoutes) mount(page http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", page)
	mux.HandleFunc("POST "+localPath+"token", func(w http.ResponseWriter, r *http.Request) {
		if presents(r, string(l.token)) || l.redeemTicket(r) {
			respond(w, http.StatusOK, l.token)
		} else {
			demandUIToken(w)
		}
	})
	mux.Handle("POST "+localPath+"explain", l.token.require(l.explain))
	mux.Handle("POST "+localPath+"markdown", l.token.require(renderMarkdown))
	return mux
}

func respond(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the browser may have disconnected
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	respond(w, status, api.Error{Error: api.ErrorBody{Code: code, Message: message}})
}

// explain responds with an api.Document. With the parameter log, the body is a log or a thread dump. Otherwise the pods are read.
func (l *localRoutes) explain(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	line := slices.Concat([]string{"explain", "--output=json"}, l.flags)
	if l.targets != nil && !slices.Contains(l.targets, q.Get("target")) {
		refuse(w, http.StatusNotFound, "notFound", "no such target")
		return
	} else if l.targets != nil {
		line = append(line, "--target="+q.Get("target"))
	}
	if q.Has("log") {
		line = append(line, "--client-log=-")
	} else {
		line = append(append(line, "--pods"), l.podsFlags...)
	}
	l.run(w, r, line)
}

// run responds with the answer of an explain command for the request's group. Only one command runs at a time.
func (l *localRoutes) run(w http.ResponseWriter, r *http.Request, line []string) {
	q := r.URL.Query()
	select {
	case l.running <- struct{}{}:
		defer func() { <-l.running }()
	case <-r.Context().Done():
		return
	}
	offset, _ := strconv.Atoi(q.Get("utcOffset")) // minutes; the default is UTC
	zone := time.UTC
	if offset != 0 {
		zone = time.FixedZone(l.now().In(time.FixedZone("", offset*60)).Format("UTC-07:00"), offset*60)
	}
	var result any
	err := execute(r.Context(), append(line, "--", q.Get("group")), r.Body, &display.Output{
		Out: io.Discard, Err: io.Discard, Now: l.now, Clock: humanize.Clock{Now: l.now(), Zone: zone}, OnPrint: func(v any) { result = v },
	})
	if e, isExplanation := result.(*answer.Explanation); isExplanation {
		respond(w, http.StatusOK, document.OfAnswer(e.Answer, document.Extras{}))
	} else if err != nil {
		refuse(w, http.StatusBadGateway, "unreachable", err.Error())
	}
}

// renderMarkdown renders a document that includes the application's side, which must not be sent to a sidecar.
func renderMarkdown(w http.ResponseWriter, r *http.Request) {
	const maxBytes = 4 << 20
	var d api.Document
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBytes)).Decode(&d); err != nil {
		refuse(w, http.StatusBadRequest, "badRequest", "the document cannot be read: "+err.Error())
		return
	}
	respond(w, http.StatusOK, document.Markdown(&d))
}

// withRecordedPods lets the demo's web UI run explain --pods. server is the demo's own address, so the command reads the recorded pods
// instead of the user's kubeconfig, and the route needs no token.
func withRecordedPods(page http.Handler, server string) http.Handler {
	l := newLocalRoutes(newUIToken(), nil, nil, nil, time.Now)
	mux := http.NewServeMux()
	mux.Handle("/", page)
	mux.Handle("POST /-/markdown", web.ForThisHost(http.HandlerFunc(renderMarkdown)))
	mux.Handle("GET /-/recorded-pods", web.ForThisHost(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l.run(w, r, []string{"explain", "--output=json", "--pods", "--server=" + server})
	})))
	return mux
}
