package shortanswer

import "github.com/kraftside/kraftside/web/api"

func AnswerToAPI(a Answer) *api.FindingAnswer {
	if a.What == "" {
		return nil
	}
	return new(api.FindingAnswer(a))
}

func PartsToAPI(parts Parts) (all []api.AnswerPart) {
	for _, p := range parts {
		out := api.AnswerPart{Role: string(p.Role), Priority: int(p.Priority), Text: p.Text, Momentary: p.IsMomentary}
		for _, t := range p.Times {
			out.Times = append(out.Times, api.PartTime{At: api.Time(t.At), Then: t.Then})
		}
		all = append(all, out)
	}
	return all
}

// PartsFromAPI is the inverse of newAnswerParts.
func PartsFromAPI(parts []api.AnswerPart) (all Parts) {
	for _, p := range parts {
		out := Part{
			Role: Role(p.Role), Priority: Priority(p.Priority), Text: p.Text, IsMomentary: p.Momentary,
		}
		for _, t := range p.Times {
			out.Times = append(out.Times, Time{At: int64(t.At), Then: t.Then})
		}
		all = append(all, out)
	}
	return all
}
