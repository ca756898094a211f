package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

// This file has the sidecars, the cluster and the receivers of TestDelivery.

const (
	fleetStep                     = 5 * time.Second
	webhookHost, alertmanagerHost = "webhook", "alertmanager"
	// failingBroker has the only replica of a topic, and no sidecar.
	failingBroker = "4"
)

// fleetSubjects lists the groups and the broker that have outages.
var fleetSubjects = []string{"billing", "search", failingBroker}

type receiverFault string

const (
	isUnavailable  receiverFault = "is unavailable"
	limitsRate     receiverFault = "limits the rate"
	rejects        receiverFault = "rejects messages"
	hangs          receiverFault = "hangs"
	losesResponses receiverFault = "accepts messages, but does not respond"
)

var receiverFaults = []receiverFault{isUnavailable, limitsRate, rejects, hangs, losesResponses}

// fleet is the sidecars of brokers 1 to 3, which all follow the world's groups.
type fleet struct {
	*world
	members []*member
	owner   *member
	readers map[string]*lagtest.Reader
	ledger  *ledger

	mu     sync.Mutex // serializes the requests to the receivers
	faults map[string]receiverFault
}

// member is one sidecar. Its notifier is nil while it is down.
type member struct {
	id                       kafka.NodeID
	dir                      string
	incidents                *incident.Log
	rules                    Rules
	notifier                 *notify.Notifier
	kill                     func()
	isIsolated, isUnwritable bool
}

func (m *member) reaches(peer *member) bool {
	isOnline := func(m *member) bool { return m.notifier != nil && !m.isIsolated }
	return peer != m && isOnline(m) && isOnline(peer)
}

func newFleet(w *world) *fleet {
	f := &fleet{world: w, readers: make(map[string]*lagtest.Reader), faults: make(map[string]receiverFault), ledger: newLedger()}
	w.Interval = fleetStep
	w.Start()
	w.rules.Config.Webhook.URL, w.rules.Config.Alertmanager.URL = "http://"+webhookHost, "http://"+alertmanagerHost
	w.metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
		`RegisterBrokerRecord {"brokerId":3,"brokerEpoch":2,"fenced":false}`,
		`PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[1,2,3],"isr":[1,2,3]}`)
	w.Topic("unreplicated", 0)
	w.moveTo(4, "$10")
	for _, group := range fleetSubjects[:2] {
		w.Topic("for-"+group, 2)
		f.readers[group] = w.Reader(group, "for-"+group, 1000)
	}
	for id := range kafka.NodeID(3) {
		m := &member{id: id + 1, dir: w.t.TempDir(), incidents: new(incident.Log)}
		f.members = append(f.members, m)
		f.start(m)
	}
	f.owner, f.ledger.members = f.members[0], f.members
	for range 6 * time.Minute / fleetStep { // until the groups are known to be steady
		f.step()
	}
	return f
}

func (f *fleet) start(m *member) {
	m.notifier = notify.New(notify.Options{
		Config: f.rules.Config, Dir: m.dir, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {},
		Transport: receivers{f, m.id},
	})
	m.rules = *f.rules
	m.rules.Sender, m.rules.Started = m.notifier, m.notifier.Started()
	m.rules.ReportsCluster = func(context.Context) bool {
		return !slices.ContainsFunc(f.members, func(peer *member) bool { return peer.id < m.id && m.reaches(peer) })
	}
	m.rules.PeerRecords = func(context.Context) map[kafka.NodeID][]byte {
		all := make(map[kafka.NodeID][]byte)
		for _, peer := range f.members {
			if m.reaches(peer) {
				encoded, err := json.Marshal(peer.notifier.Records())
				require.NoError(f.t, err)
				all[peer.id] = encoded
			}
		}
		return all
	}
	// All three can take an alert over, so a sidecar asks for a diagnosis only while it cannot reach the owner.
	m.rules.Diagnosis = func(context.Context, string) (*api.Diagnosis, error) { return nil, context.DeadlineExceeded }
	ctx, cancel := context.WithCancel(f.t.Context())
	var senders sync.WaitGroup
	for _, send := range m.notifier.Senders() {
		senders.Go(func() { send(ctx) })
	}
	m.kill = func() {
		cancel()
		senders.Wait()
		m.notifier = nil
	}
	synctest.Wait()
}

func (f *fleet) stop() {
	for _, m := range f.members {
		m.kill()
	}
}

// step lets time pass, and then each running sidecar evaluate its alerts.
func (f *fleet) step() {
	f.Run(fleetStep)
	f.Wait(time.Since(f.Now()))
	synctest.Wait()
	for _, m := range f.members {
		if m.notifier == nil {
			continue
		}
		v := new(*f.View())
		v.Scope, v.NodeID, v.Incidents = pipeline.Local, m.id, m.incidents
		if m != f.owner {
			v = v.Ceding(map[int32]kafka.NodeID{0: f.owner.id})
		}
		o := m.rules.Observe(f.t.Context(), v, "prod", time.Now())
		m.notifier.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(f.t.Context(), a) })
		synctest.Wait()
	}
	f.ledger.spread()
}

// canDeliver reports whether a sidecar that is responsible for the subject runs, and both receivers work.
func (f *fleet) canDeliver(subject string) bool {
	isWatched := f.owner.notifier != nil
	if subject == failingBroker {
		isWatched = slices.ContainsFunc(f.members, func(m *member) bool { return m.notifier != nil })
	}
	return isWatched && len(f.faults) == 0
}

func (f *fleet) setBroken(subject string, isBroken bool) {
	switch {
	case subject == failingBroker:
		f.setRunning(4, "$10", !isBroken)
	case isBroken:
		f.readers[subject].Rate = 0
	default:
		f.readers[subject].Rate = 1000
	}
}

func (f *fleet) moveCoordinator(to *member) {
	f.owner = to
	f.metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":%d}`, to.id))
	f.ledger.note("the coordinator moves to broker %d", to.id)
	f.ledger.rolesChangedAt = time.Now()
}

func (f *fleet) setCrashed(m *member, isCrashed, losesStore bool) {
	f.ledger.rolesChangedAt = time.Now()
	if !isCrashed {
		f.start(m)
		return
	}
	if m.kill(); losesStore {
		m.dir, m.incidents = f.t.TempDir(), new(incident.Log)
		if m.isUnwritable {
			f.setUnwritable(m, true)
		}
	}
	f.ledger.crash(m.id, losesStore)
}

// setUnwritable makes every attempt to store the state fail, which is worse than a full disk.
func (f *fleet) setUnwritable(m *member, isUnwritable bool) {
	spare := filepath.Join(m.dir, "notifications.json.new")
	require.NoError(f.t, os.RemoveAll(spare))
	m.isUnwritable = isUnwritable
	if isUnwritable {
		require.NoError(f.t, os.Mkdir(spare, 0o700))
	}
}

func (f *fleet) setIsolated(m *member, isIsolated bool) {
	m.isIsolated, f.ledger.rolesChangedAt = isIsolated, time.Now()
}

func (f *fleet) setReceiverFault(host string, fault receiverFault, isOn bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults[host] = fault
	if !isOn {
		delete(f.faults, host)
	}
}

// receivers responds to one sidecar's requests.
type receivers struct {
	fleet  *fleet
	sender kafka.NodeID
}

func (r receivers) RoundTrip(request *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, err
	}
	response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}
	switch r.offer(request.URL.Host, body) {
	case isUnavailable:
		response.StatusCode = http.StatusServiceUnavailable
	case rejects:
		response.StatusCode = http.StatusBadRequest
	case limitsRate:
		response.StatusCode = http.StatusTooManyRequests
		response.Header.Set("Retry-After", "120")
	case hangs, losesResponses:
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	return response, nil
}

// offer records a request if the receiver accepts it, and returns the receiver's fault.
func (r receivers) offer(host string, body []byte) receiverFault {
	r.fleet.mu.Lock()
	defer r.fleet.mu.Unlock()
	switch fault := r.fleet.faults[host]; {
	case fault != "" && fault != losesResponses:
	case host == webhookHost:
		r.fleet.ledger.receive(r.sender, body, fault == "")
	default:
		r.fleet.ledger.receiveAlerts(body)
	}
	return r.fleet.faults[host]
}
