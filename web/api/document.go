package api

// Document is an answer or a report, laid out for any output. Its text is escaped, and its wording may change.
type Document struct {
	// Sections lists the sections in reading order.
	Sections []Section `json:"sections"`
}

// Section is a headline, followed by labeled parts and a table. All are optional.
type Section struct {
	// Title is a heading. A section without one continues the previous section.
	Title string `json:"title,omitempty"`
	// State is as in [Answer.State]. It is present if the section is the answer about a subject or an incident.
	State string `json:"state,omitempty"`
	// Kind is the kind of the finding that such an answer is about, if there is one.
	Kind string `json:"kind,omitempty"`
	// Headline says what the section is about. In an answer, it says what is wrong, or that nothing is.
	Headline string `json:"headline,omitempty"`
	// Parts lists the parts in reading order.
	Parts []Part `json:"parts,omitempty"`
	// Table follows the parts.
	Table *Table `json:"table,omitempty"`
}

// Part answers one question in a section.
type Part struct {
	// Label names the question, such as "Where", "Why" or "Next". A part without one continues the previous part or the headline.
	Label string `json:"label,omitempty"`
	// Caption is a longer label, for an output that has the room.
	Caption string `json:"caption,omitempty"`
	// Paragraphs holds the text.
	Paragraphs []string `json:"paragraphs,omitempty"`
	// Quotes holds lines that are not kraftside's own, such as an application's error. They follow the text.
	Quotes []string `json:"quotes,omitempty"`
	// Command ends the part. It is one line for a POSIX shell.
	Command string `json:"command,omitempty"`
	// Figures is true if the part only words numbers or times, which an output may show in another form instead.
	Figures bool `json:"figures,omitempty"`
}

// Table holds rows of text.
type Table struct {
	// Columns names the columns.
	Columns []string `json:"columns"`
	// Rows holds the cells. A row may have fewer cells than there are columns.
	Rows [][]string `json:"rows"`
}
