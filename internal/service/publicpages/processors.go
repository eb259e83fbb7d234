package publicpages

import (
	"bytes"
	_ "embed"
	"html/template"

	"kith.example/actors/pb"
)

var (
	//go:embed processors.html
	registerMarkup string
	registerPage   = template.Must(template.New("").Parse(registerMarkup))
)

// Processors renders the "Third-party services" page. list.Path must already contain a query string.
func Processors(language *Language, runBy string, list *pb.ListProcessorsResponse) []byte {
	type other struct{ Code, Name, Path string }
	p := struct {
		*Language
		Style, RunBy, Region string
		Processors           []*pb.Processor
		Others               []other
	}{language, StylePath, runBy, list.Region, list.Processors, nil}
	for _, l := range Languages {
		p.Others = append(p.Others, other{l.Code, l.name, list.Path + "&language=" + l.Code})
	}
	var b bytes.Buffer
	if err := registerPage.Execute(&b, p); err != nil {
		panic(err) // Only a bug in the template can cause this.
	}
	return b.Bytes()
}
