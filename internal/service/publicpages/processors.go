package publicpages

import (
	"bytes"
	_ "embed"
	"html/template"

	"kith/actors/pb"
)

var (
	//go:embed processors.html
	registerMarkup string
	registerPage   = template.Must(template.New("").Parse(registerMarkup))
)

// Processors returns the page with the register of processors. The path of list must have a query.
func Processors(language *Language, runBy string, list *pb.ListProcessorsResponse) []byte {
	type other struct{ Code, Name, Path string }
	p := struct {
		*Language
		Style, RunBy string
		Processors   []*pb.Processor
		Others       []other
	}{language, StylePath, runBy, list.Processors, nil}
	for _, l := range Languages {
		p.Others = append(p.Others, other{l.Code, l.name, list.Path + "&language=" + l.Code})
	}
	var b bytes.Buffer
	if err := registerPage.Execute(&b, p); err != nil {
		panic(err) // Not possible, unless the template names a field that does not exist.
	}
	return b.Bytes()
}
