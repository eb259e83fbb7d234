package processors

import (
	"net/url"

	"kith/actors/pb"
	"kith/internal/legal"
)

// A Register has the parties of one tenant.
type Register struct {
	Tenant  string
	RunBy   string // who runs the server
	Parties []Party
}

// languages has the words of each language but English.
var languages = map[string]func(string) string{"ru": legal.Translator("ru"), "zh": legal.Translator("zh")}

// List returns the register for people, in English if there are no words in their language.
func (r Register) List(language string) *pb.ListProcessorsResponse {
	say := languages[language]
	if say == nil {
		say = func(english string) string { return english }
	}
	list := &pb.ListProcessorsResponse{Path: Path + "?tenant=" + url.QueryEscape(r.Tenant)}
	for _, p := range r.Parties {
		list.Processors = append(list.Processors, p.Describe(say))
	}
	return list
}
