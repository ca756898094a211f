package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// newestFirst implements paging for a list that is ordered newest first and spread across sidecars, such as changes or
// rebalances.
type newestFirst[E any] struct {
	parse   func(body []byte) (list []E, next string, has api.Completeness, err error) // parses a peer's response
	join    func(parts ...[]E) []E
	compare func(a, b *E) int // negative if a comes first
	token   func(*E) string

	path string // the route to request from peers; by default the route of the client's request
}

// part holds the elements that one sidecar contributes to a page of a list.
type part[E any] struct {
	list  []E
	bytes int
	more  bool // the sidecar also has older elements
}

// isFull reports whether the part has no room for another element. Call it only when there is another element, because
// it also sets p.more.
func (p *part[E]) isFull(of page) bool {
	p.more = len(p.list) == of.limit || p.bytes >= of.bytes
	return p.more
}

func (p *part[E]) add(e E) error {
	encoded, err := json.Marshal(e)
	p.bytes += len(encoded)
	p.list = append(p.list, e)
	return err
}

// page returns one page of the list. It requests the peers' parts, builds the local part by calling own in the
// meantime, and merges the parts. next is empty on the last page.
func (n *newestFirst[E]) page(s *Server, r *http.Request, q url.Values, p page, own func(*pipeline.View) (part[E], error)) (
	list []E, next string, has api.Completeness, err error) {
	v := viewOf(r)
	asked := s.peers.get(r, v, cmp.Or(n.path, r.URL.EscapedPath()), q, p.bytes)
	ours, err := own(v)
	if err != nil {
		return nil, "", has, err
	}
	parts := []part[E]{ours}
	has = convert.Completeness(v, s.o.Now())
	asked.parsed(has.OffsetsPartitions, func(a answer) ([]int32, error) {
		list, next, theirs, err := n.parse(a.body)
		if err != nil {
			return nil, err
		}
		if next != "" && len(list) == 0 {
			return nil, errEmpty
		}
		parts = append(parts, part[E]{list: list, more: next != ""})
		merge.Completeness(&has, theirs)
		return theirs.OffsetsPartitions, nil
	}).complete(&has)
	list, more := n.joined(parts, p.limit)
	if more {
		next = n.token(&list[len(list)-1])
	}
	return list, next, has, nil
}

// joined merges the parts into one page. The page ends where a truncated part ends, because that sidecar's remaining
// elements may sort before the later elements of other parts.
func (n *newestFirst[E]) joined(parts []part[E], limit int) (list []E, more bool) {
	var lists [][]E
	for _, part := range parts {
		lists = append(lists, part.list)
	}
	list = n.join(lists...)
	for _, part := range parts {
		if size := len(part.list); part.more && size > 0 {
			last := &part.list[size-1]
			list, more = slices.DeleteFunc(list, func(e E) bool { return n.compare(&e, last) > 0 }), true
		}
	}
	if len(list) > limit {
		list, more = list[:limit], true
	}
	return list, more
}
