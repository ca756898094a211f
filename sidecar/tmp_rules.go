package sidecar

import "github.com/kraftside/kraftside/internal/grouprules"

func (s *Sidecar) groupRules() *grouprules.List { return nil }
