package api

// TooOldForTopicFilter is the error of a [Missing] entry for an instance that has ignored the parameter topic.
const TooOldForTopicFilter = "the instance is too old to filter by topic, so groups without a subscribed member may be missing"
