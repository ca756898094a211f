package api

// Access describes what the cluster lets an instance read.
type Access struct {
	// Level is the access level in use:
	//   - full: the metadata log and __consumer_offsets are read.
	//   - offsetsTopic: the metadata is polled, and __consumer_offsets is read.
	//   - polling: the groups are polled, too.
	Level string `json:"level"`
	// ZooKeeper is true if the cluster runs in ZooKeeper mode.
	ZooKeeper bool `json:"zooKeeper,omitempty"`
	// Missing lists what the instance cannot read. [Reason.Do] is the ACL command or setting that helps, or is empty.
	Missing []Reason `json:"missing"`
	// Hidden holds "topics", "groups" or both, if they are polled and the cluster has denied DESCRIBE on some names. Lists of
	// them may then be incomplete. Its absence proves nothing, because brokers silently omit what an ACL hides.
	Hidden []string `json:"hidden,omitempty"`
	// Notes holds caveats, each as a sentence without a final period: what polls cannot see, and the risk of the ACL
	// commands in [Access.Missing]. Show them wherever those commands are shown.
	Notes []string `json:"notes,omitempty"`
}
