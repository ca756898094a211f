package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"regexp"
	"slices"
	"strings"
)

// deployment is a connector as the group of its workers assigns it.
type deployment struct {
	workers *pipeline.Group
	tasks   []int32
}

// findDeployments returns the connectors of all worker groups in a view, by name. It omits a name that two of them share.
func findDeployments(v *pipeline.View) map[string]*deployment {
	all, shared := make(map[string]*deployment), []string(nil)
	of := func(g *pipeline.Group, name string) *deployment {
		if all[name] == nil {
			all[name] = &deployment{workers: g}
		} else if all[name].workers != g {
			shared = append(shared, name)
		}
		return all[name]
	}
	for g := range v.GroupsFrom("") {
		for i := 0; isWorkerGroup(g.Group) && i < len(g.Members); i++ {
			m := g.Members[i]
			for _, t := range m.Assigned {
				d := of(g, t.Topic)
				d.tasks = append(d.tasks, t.Partitions...)
			}
			for _, name := range workerOf(m).Connectors {
				of(g, name)
			}
		}
	}
	for _, name := range shared {
		delete(all, name)
	}
	return all
}

func isWorkerGroup(g *groups.Group) bool {
	return g.Classic != nil && g.Classic.ProtocolType == "connect"
}

// workerOf returns the zero value for a member whose protocol data is unknown.
func workerOf(m *groups.Member) groups.ConnectWorker {
	if m.Classic == nil || m.Classic.Connect == nil {
		return groups.ConnectWorker{}
	}
	return *m.Classic.Connect
}

// mayBelongToConnect reports whether the group's findings may depend on a connector's status, or on another group.
func (d *diagnosis) mayBelongToConnect() bool {
	return strings.HasPrefix(d.ID, clients.SinkGroupPrefix) || isWorkerGroup(d.Group.Group) || d.connector() != ""
}

// connector returns the name of the sink connector whose tasks are the group's members, or "" if there is no evidence of one.
func (d *diagnosis) connector() string {
	name, hasPrefix := strings.CutPrefix(d.ID, clients.SinkGroupPrefix)
	clientID := ""
	if len(d.Members) > 0 {
		clientID = d.Members[0].ClientID
	} else if len(d.rebalances) > 0 && len(d.rebalances[0].Members) > 0 {
		clientID = d.rebalances[0].Members[0].ClientID
	}
	if named, _ := clients.SinkTask(clientID); named != "" {
		return named
	}
	if hasPrefix && !isWorkerGroup(d.Group.Group) && (d.statusOf(name) != nil || d.surroundings.deployments()[name] != nil) {
		return name
	}
	return ""
}

// statusOf returns a connector's status, or nil if its status topic is not read or not current.
func (d *diagnosis) statusOf(connector string) *connect.Connector {
	status, _ := d.surroundings.connectors.Lookup(connector, d.Now)
	return status
}

// describeMissingStatus says why statusOf returned nil.
func (d *diagnosis) describeMissingStatus(connector string) string {
	if _, problem := d.surroundings.connectors.Lookup(connector, d.Now); problem != "" {
		return "Its state is not known (" + humanize.Escape(problem) + ")."
	}
	if d.surroundings.deployments()[connector] == nil { // a standalone worker has neither a group nor a status topic
		return "If its workers run in distributed mode, connect.status-topics lets kraftside read its state."
	}
	return "Only Kafka Connect's status topic shows its state: set connect.status-topics."
}

// tasksIn returns the sorted tasks that are in a state.
func tasksIn(c *connect.Connector, state string) (tasks []int32) {
	for number, status := range c.Tasks {
		if status.State == state {
			tasks = append(tasks, number)
		}
	}
	slices.Sort(tasks)
	return tasks
}

// strimziWorker matches the ID of a worker that Strimzi runs: the pod's name, its headless Service, and the port.
var strimziWorker = regexp.MustCompile(`^[\w-]+-(connect|mirrormaker2)-\d+\.[\w-]+-(connect|mirrormaker2)\.`)

// isDedicatedMirror reports whether a connector has one of the names that connect-mirror-maker.sh gives. Its workers have no REST API.
func isDedicatedMirror(connector string) bool {
	return slices.Contains([]string{"MirrorSourceConnector", "MirrorCheckpointConnector", "MirrorHeartbeatConnector"}, connector)
}

// restCall returns a request to a worker's REST API about a connector.
func restCall(method, connector, action string) string {
	return method + " /connectors/" + humanize.PathSegment(connector) + "/" + action
}

func describeTasks(tasks []int32) string {
	if len(tasks) == 1 {
		return "task " + humanize.Ranges(tasks)
	}
	return "tasks " + humanize.Ranges(tasks)
}
