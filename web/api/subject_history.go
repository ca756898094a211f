package api

// DiskSpan is the usage of a broker's fullest log directory during a period.
type DiskSpan struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// UsedPercent is the peak usage of the directory's file system.
	UsedPercent float64 `json:"usedPercent"`
}

// TrafficHistory holds a topic's past write rates. Each list is ordered oldest first, and omits the periods that are not known.
type TrafficHistory struct {
	// Minutes holds the rates of about the last hour, averaged over about 2 minutes. It is kept only in memory.
	Minutes []RateRange `json:"minutes"`
	// Hours holds the range of those averages in each hour of the last week.
	Hours []RateRange `json:"hours"`
	// Usual holds the lowest rate that earlier days show to be usual, for each of the last 24 hours.
	Usual []RateRange `json:"usual"`
	// UsualNow is that rate for the current hour. It is absent if no earlier day is known.
	UsualNow *float64 `json:"usualNow,omitempty"`
}

// RateRange is a topic's write rate during a period, in messages per second. It is accurate to 5%.
type RateRange struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// Low is the lowest rate.
	Low float64 `json:"low"`
	// High is the highest rate. It equals [RateRange.Low] if the period has a single rate.
	High float64 `json:"high"`
}
