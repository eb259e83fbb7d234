package processors

import (
	"net/url"

	"kith.example/actors/pb"
	"kith.example/internal/legal"
)

// A Register lists the parties that can receive one tenant's data.
type Register struct {
	Tenant  string
	RunBy   string // the operator's name
	Region  string // the server's region, if declared
	Key     string // if set, the page requires it in its query, and only users learn it
	Parties []Party
}

// languages holds a translator for each supported language except English.
var languages = map[string]func(string) string{"ru": legal.Translator("ru"), "zh": legal.Translator("zh")}

// List returns the register in the given language, falling back to English.
func (r Register) List(language string) *pb.ListProcessorsResponse {
	say := languages[language]
	if say == nil {
		say = func(english string) string { return english }
	}
	list := &pb.ListProcessorsResponse{Path: Path + "?tenant=" + url.QueryEscape(r.Tenant), Region: r.Region}
	if r.Key != "" {
		list.Path += "&key=" + url.QueryEscape(r.Key)
	}
	for _, p := range r.Parties {
		shown := p.Describe(say)
		if p.IsOutside(r.Region) {
			shown.TransferBasis = p.TransferBasis
		}
		list.Processors = append(list.Processors, shown)
	}
	return list
}
