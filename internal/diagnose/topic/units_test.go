package topic_test

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
)
