package api

// MissingTopic is a subscribed topic that does not exist.
type MissingTopic struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Nearest is the existing topic that was probably intended, or null if none has a similar name.
	Nearest *string `json:"nearest"`
}

// SetNotCurrent records why the group's data is not current, if it is not. Missing topics and unassigned partitions are
// then withdrawn, because they come from comparing two logs that may describe different times.
func (g *Group) SetNotCurrent(reasons []NotCurrent) {
	if g.NotCurrent = reasons; len(reasons) > 0 {
		g.MissingTopics, g.Unread = nil, nil
	}
}
