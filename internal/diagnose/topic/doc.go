// Package topic holds the rules about topics.
//
// A topic's missing replicas are diagnosed only when a user asks about that topic, because a broker's finding always explains them. For
// traffic, the baselines list the topics that may have a problem, so no sweep visits the others. facts_traffic.go finds their causes
// first, because a cause decides both the severity and which topics are one problem. If one problem affects several topics, only the
// first has an incident and an alert.
package topic
