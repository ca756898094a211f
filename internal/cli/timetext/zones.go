package timetext

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// abbreviations lists the zone abbreviations that have one common meaning. region is set if the zone has daylight saving time.
var abbreviations = map[string]struct {
	hours  float64
	region string
}{
	"Z": {}, "UTC": {}, "GMT": {},
	"WET": {0, "Europe/Lisbon"}, "WEST": {1, "Europe/Lisbon"}, "CET": {1, "Europe/Berlin"}, "CEST": {2, "Europe/Berlin"},
	"EET": {2, "Europe/Helsinki"}, "EEST": {3, "Europe/Helsinki"},
	"EST": {-5, "America/New_York"}, "EDT": {-4, "America/New_York"}, "MST": {-7, "America/Denver"}, "MDT": {-6, "America/Denver"},
	"PST": {-8, "America/Los_Angeles"}, "PDT": {-7, "America/Los_Angeles"},
	"AKST": {-9, "America/Anchorage"}, "AKDT": {-8, "America/Anchorage"},
	"AEST": {10, "Australia/Sydney"}, "AEDT": {11, "Australia/Sydney"},
	"ACST": {9.5, "Australia/Adelaide"}, "ACDT": {10.5, "Australia/Adelaide"},
	"NZST": {12, "Pacific/Auckland"}, "NZDT": {13, "Pacific/Auckland"},
	"HST": {hours: -10}, "BRT": {hours: -3}, "ART": {hours: -3}, "WAT": {hours: 1}, "CAT": {hours: 2}, "SAST": {hours: 2},
	"EAT": {hours: 3}, "MSK": {hours: 3}, "PKT": {hours: 5}, "WIB": {hours: 7}, "ICT": {hours: 7}, "SGT": {hours: 8},
	"HKT": {hours: 8}, "PHT": {hours: 8}, "AWST": {hours: 8}, "JST": {hours: 9}, "KST": {hours: 9},
}

// allYear maps the abbreviations that cover both standard and daylight saving time to their regions.
var allYear = map[string]string{
	"ET": "America/New_York", "CT": "America/Chicago", "MT": "America/Denver", "PT": "America/Los_Angeles",
}

// ambiguous maps the abbreviations that have several common meanings to those meanings.
var ambiguous = map[string]string{
	"AST": "Canada (-04:00) and Arabia (+03:00)",
	"BST": "Britain (+01:00) and Bangladesh (+06:00)",
	"CDT": "the US (-05:00) and Cuba (-04:00)",
	"CST": "the US (-06:00), China (+08:00) and Cuba (-05:00)",
	"GST": "the Gulf (+04:00) and South Georgia (-02:00)",
	"IST": "India (+05:30), Ireland (+01:00) and Israel (+02:00)",
	"SST": "Singapore (+08:00) and Samoa (-11:00)",
}

// location returns the time zone of the fields, which defaults to the zone of local. If it is a seasonal abbreviation other than
// the user's own, region is the IANA name of a place that uses it.
func (f fields) location(local time.Time) (zone *time.Location, region string, err error) {
	switch {
	case f.offset != "":
		zone, err = parseOffset(f.offset)
		return zone, "", err
	case f.zone == "":
		return local.Location(), "", nil
	}
	for months := 0; months < 12; months += 3 {
		if name, offset := local.AddDate(0, -months, 0).Zone(); strings.EqualFold(name, f.zone) {
			return time.FixedZone(name, offset), "", nil
		}
	}
	if a, ok := abbreviations[f.zone]; ok {
		return time.FixedZone(f.zone, int(a.hours*3600)), a.region, nil
	}
	if places := ambiguous[f.zone]; places != "" {
		return nil, "", fmt.Errorf("time zone %s is ambiguous: it is used in %s; specify the offset instead", f.zone, places)
	}
	if name := cmp.Or(allYear[f.zone], f.zone); strings.Contains(name, "/") {
		for _, spelling := range []string{name, capitalized(name)} {
			if zone, err = time.LoadLocation(spelling); err == nil {
				return zone, "", nil
			}
		}
	}
	return nil, "", fmt.Errorf("unknown time zone %s; use UTC or an offset such as +02:00", f.zone)
}

var zoneWord = regexp.MustCompile(`[A-Za-z]+`)

// capitalized spells a zone as nearly all IANA names are, such as America/New_York.
func capitalized(name string) string {
	return zoneWord.ReplaceAllStringFunc(name, func(word string) string { return strings.ToUpper(word[:1]) + strings.ToLower(word[1:]) })
}

var offsetParts = regexp.MustCompile(`^([+-])(\d\d??):?(\d\d)?$`)

func parseOffset(text string) (*time.Location, error) {
	part := offsetParts.FindStringSubmatch(text) // timeOfDay has matched the same form
	hours, _ := strconv.Atoi(part[2])
	minutes, _ := strconv.Atoi(cmp.Or(part[3], "0"))
	if hours > 23 || minutes > 59 {
		return nil, errTime
	}
	seconds := hours*3600 + minutes*60
	if part[1] == "-" {
		seconds = -seconds
	}
	return time.FixedZone("", seconds), nil
}

// checkSeason rejects an abbreviation that its region does not use at that time. People write CET or PST all year, so the literal
// meaning may be an hour off.
func checkSeason(at time.Time, region string) error {
	place, err := time.LoadLocation(region)
	if region == "" || err != nil { // a host may have no time zone database
		return nil
	}
	typed, _ := at.Zone()
	if used, _ := at.In(place).Zone(); used != typed {
		return fmt.Errorf("time zone %s is ambiguous on that date, when %s uses %s; specify %[3]s, or the offset %s",
			typed, region, used, at.Format("-07:00"))
	}
	return nil
}
