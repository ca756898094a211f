package subject

import "github.com/kraftside/kraftside/web/api"

// OfIncident returns the incident's subject.
func OfIncident(i *api.Incident) ID {
	if i.Subject == nil {
		return OfGroup(i.Group)
	}
	return FromAPI(i.Subject)
}

// ToAPI returns nil for a group.
func ToAPI(id ID) *api.Subject {
	if id.IsGroup() {
		return nil
	}
	return &api.Subject{Kind: string(id.Kind), Name: id.Name}
}

// FromAPI returns the zero value if s is nil.
func FromAPI(s *api.Subject) ID {
	if s == nil {
		return ID{}
	}
	return ID{Kind: Kind(s.Kind), Name: s.Name}
}

// FindingToAPI returns nil for the zero value.
func FindingToAPI(f Finding) *api.FindingID {
	if f.IsZero() {
		return nil
	}
	return &api.FindingID{Subject: api.Subject{Kind: string(f.Subject.Kind), Name: f.Subject.Name}, Kind: f.Kind}
}

// FindingFromAPI is the inverse of FindingToAPI.
func FindingFromAPI(id *api.FindingID) Finding {
	if id == nil {
		return Finding{}
	}
	return Finding{Subject: FromAPI(&id.Subject), Kind: id.Kind}
}
