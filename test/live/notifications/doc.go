// Package notifications counts the messages that three sidecars send to a real Alertmanager and to a webhook during a
// poison pill, a rolling deployment and a broker outage on real Kafka, also while the sidecars cannot read the
// logs or run different releases (make live SUITE=notifications). The tests need the e2e build
// tag, Linux, Java and Maven. Alertmanager is built from source unless it is installed.
package notifications
