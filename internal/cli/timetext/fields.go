package timetext

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// fields holds the parts of an absolute time. Each part may be absent.
type fields struct {
	clock  time.Time // only the time of day is used, which defaults to midnight
	date   string    // without punctuation between words
	day    string    // a key of weekdays, or one of dayWords
	isLast bool      // the word "last" excludes today
	offset string    // such as +02:00, which takes precedence over zone
	zone   string    // an abbreviation or an IANA name
}

var (
	weekdays = map[string]time.Weekday{
		"SUN": time.Sunday, "MON": time.Monday, "TUE": time.Tuesday, "WED": time.Wednesday, "THU": time.Thursday,
		"FRI": time.Friday, "SAT": time.Saturday,
	}
	dayWords = []string{"TODAY", "YESTERDAY", "NIGHT", "MORNING"}
	fillers  = []string{"AT", "ON", "OF", "THE", "AROUND", "ABOUT", "-"}
)

// rewrites turns uppercase text into the forms that split recognizes.
var rewrites = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)`), "$1-$2-$3 $4:$5:$6"}, // ISO 8601's basic format
	{regexp.MustCompile(`(\d)[T_](\d)`), "$1 $2"},
	{regexp.MustCompile(` \[?(TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL)$`), ""}, // copied from a log line
	{regexp.MustCompile(`(/\d{4}):`), "$1 "},                                     // access logs
	{regexp.MustCompile(`^[IWEF](\d{4}) `), "KLOG$1 "},                           // Kubernetes components
	{regexp.MustCompile(`(\d) ?\([A-Z ]{6,}\)?$`), "$1"},                         // JavaScript names the zone after its offset
	{regexp.MustCompile(`[()\[\]@]|,( |$)`), " "},
	{regexp.MustCompile(`(\d)(ST|ND|RD|TH)\b`), "$1"},
	{regexp.MustCompile(`\b(SUN|MON|TUE|WED|THU|FRI|SAT)(S|R|RS|DAY|SDAY|NESDAY|RSDAY|URDAY)\b`), "$1"},
	{regexp.MustCompile(`\bSEPT\b`), "SEP"},
	{regexp.MustCompile(`\bNOON\b`), "12:00"},
	{regexp.MustCompile(`^MIDNIGHT( UTC)?$`), "00:00$1"}, // with a day, it could be either end of that day
	{regexp.MustCompile(`\bTHIS MORNING\b`), "MORNING"},
}

var (
	regionName = regexp.MustCompile(`[ \[(]([A-Za-z]{3,}(?:/[A-Za-z][\w+-]*){1,2})$`)
	twelveHour = regexp.MustCompile(`(^| )(0?[1-9]|1[0-2])((?::\d\d){0,2}(?:[.,]\d{3,9})?) ?([AP])\.?M\b\.?`)
	// timeOfDay matches a time, and the offset and the word that follow it.
	timeOfDay = regexp.MustCompile(`(?:^| )(\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?)` +
		`(?: *(?:UTC|GMT)?([+-]\d\d?(?::?\d\d)?)(?: [+-]\d+)?)?(?: *([A-Z]{1,5}))?(?: |$)`)
	slashedDate = regexp.MustCompile(`^\d\d?/\d\d?/\d{4}$`)
)

// split finds the parts of an absolute time, in any order.
func split(text string) (f fields, err error) {
	if region := regionName.FindStringSubmatch(text); region != nil {
		text, f.zone = strings.TrimSuffix(text, region[0]), region[1]
	}
	text = strings.ToUpper(text)
	for _, r := range rewrites {
		text = r.from.ReplaceAllString(text, r.to)
	}
	text = to24Hours(text)
	clock := timeOfDay.FindStringSubmatch(text)
	if clock != nil {
		if f.clock, err = parseAny(clock[1], "15:04:05", "15:04"); err != nil {
			return f, err
		}
		f.offset = clock[2]
		next := clock[3]
		if f.zone == "" && !isDateWord(next) {
			f.zone, next = next, ""
		}
		text = strings.Replace(text, clock[0], " "+next+" ", 1)
	}
	var date []string
	for word := range strings.FieldsSeq(text) {
		switch {
		case word == "LAST":
			f.isLast = true
		case isDay(word) && f.day == "":
			f.day = word
		case !slices.Contains(fillers, word):
			date = append(date, word)
		}
	}
	f.date = strings.Join(date, " ")
	if !f.isComplete(clock != nil) {
		return f, errTime
	}
	return f, nil
}

// isComplete reports whether the fields describe one time.
func (f fields) isComplete(hasClock bool) bool {
	_, isWeekday := weekdays[f.day]
	switch {
	case f.date != "": // the date determines the weekday
		return isWeekday || f.day == "" && !f.isLast
	case f.day == "NIGHT":
		return hasClock && f.isLast
	case f.day == "MORNING", f.day == "":
		return hasClock && !f.isLast
	}
	return isWeekday || !f.isLast
}

func isDay(word string) bool {
	_, isWeekday := weekdays[word]
	return isWeekday || slices.Contains(dayWords, word)
}

// isDateWord reports whether a word that follows a time of day belongs to the date, and so is not a time zone.
func isDateWord(word string) bool {
	_, notMonth := parseAny(word, "Jan", "January")
	return notMonth == nil || isDay(word) || word == "LAST" || slices.Contains(fillers, word)
}

// to24Hours rewrites a 12-hour time in uppercase text.
func to24Hours(text string) string {
	return twelveHour.ReplaceAllStringFunc(text, func(match string) string {
		part := twelveHour.FindStringSubmatch(match)
		hour, _ := strconv.Atoi(part[2]) // at most two digits
		if hour %= 12; part[4] == "P" {
			hour += 12
		}
		return fmt.Sprintf("%s%02d%s", part[1], hour, cmp.Or(part[3], ":00"))
	})
}

var (
	monthNameDates = []string{"2 Jan 2006", "Jan 2 2006", "2 January 2006", "January 2 2006", "KLOG0102 2006"}
	otherDates     = []string{"2006-1-2", "2006/1/2", "2006.1.2", "2.1.2006", "2/Jan/2006", "2-Jan-2006", "2006-Jan-2"}
)

// parseDate parses a date, which is in the given year unless it has its own.
func parseDate(text string, year int) (date time.Time, hasYear bool, err error) {
	if slashedDate.MatchString(text) {
		date, err = parseSlashed(text)
		return date, true, err
	}
	if date, err = parseAny(text, slices.Concat(otherDates, monthNameDates)...); err == nil {
		return date, true, nil
	}
	date, err = parseAny(text+" "+strconv.Itoa(year), monthNameDates...)
	return date, false, err
}

// parseSlashed parses a date whose day and month may be in either order.
func parseSlashed(text string) (time.Time, error) {
	monthFirst, err := parseAny(text, "1/2/2006")
	if err != nil {
		return parseAny(text, "2/1/2006")
	}
	if dayFirst, err := parseAny(text, "2/1/2006"); err == nil && !dayFirst.Equal(monthFirst) {
		return time.Time{}, fmt.Errorf("the date could be %s or %s; write it as %s or %s", monthFirst.Format("January 2"),
			dayFirst.Format("January 2"), monthFirst.Format(time.DateOnly), dayFirst.Format(time.DateOnly))
	}
	return monthFirst, nil
}

func parseAny(text string, layouts ...string) (time.Time, error) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return time.Time{}, errTime
}
