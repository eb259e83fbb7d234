package docsite

import (
	"bytes"
	"html/template"
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	source "github.com/yuin/goldmark/v2/text"
)

// html renders p as a complete HTML document. goldmark omits any raw HTML in the Markdown.
func (s *site) html(p page) []byte {
	written := []byte(p.text())
	tree := parser.New(parser.WithExtensions(extension.NewTableParser()), parser.WithAutoHeadingID()).Parse(written)
	s.link(tree, written)
	var body, whole bytes.Buffer
	check(html.New(html.WithExtensions(extension.NewTableHTMLRenderer())).Render(&body, written, tree))
	article := body.String()
	if p.Method != nil {
		article = foldOtherErrors(article)
	}
	check(s.layout.Execute(&whole, map[string]any{
		"Page": p, "Body": template.HTML(article), "Chapters": s.chapters(), "Sections": s.sections(), "Development": s.Development,
	}))
	return whole.Bytes()
}

// foldOtherErrors moves the uncommon errors of a method's page into a details element, which Markdown lacks.
func foldOtherErrors(article string) string {
	before, table, found := strings.Cut(article, `<h3 id="other-errors">`+otherErrors+"</h3>")
	if !found {
		return article
	}
	return before + "<details><summary>" + otherErrors + "</summary>" + table + "</details>"
}

// link rewrites the links under n for the served site. Links to Markdown files point to the HTML pages,
// and the names of methods, events and generated pages link to the reference. Images are removed, because the
// server does not serve them.
func (s *site) link(n ast.Node, written []byte) {
	switch n := n.(type) {
	case *ast.Link:
		destination := n.Destination.Value(written)
		if name, place, ok := strings.Cut(destination, ".md"); ok && !strings.Contains(name, "/") {
			n.Destination = source.NewSingleLineValue(home+"/"+name+place, source.IdentityDecoder)
		}
	case *ast.Image:
		n.Parent().RemoveChild(n)
	case *ast.CodeSpan:
		if address := s.address(n.Value.Value(written)); address != "" {
			link := ast.NewLink(source.NewSingleLineValue(address, source.IdentityDecoder))
			n.Parent().ReplaceChild(n, link)
			link.AppendChild(n)
		}
	default:
		for child := n.FirstChild(); child != nil; {
			next := child.NextSibling()
			s.link(child, written)
			child = next
		}
	}
}

// pagePath matches the path of a page. Guides name generated pages this way, because the repository has no file to link to.
var pagePath = regexp.MustCompile(`^/docs(/[a-z-]+(#[a-z-]+)?)?$`)

// address returns the URL path that documents the named method, event or page, or "" if there is none.
func (s *site) address(name string) string {
	if m := s.Registry.ByName(name); m != nil && m.IsPublic() {
		return home + "/" + name
	}
	if pagePath.MatchString(name) {
		return name
	}
	if s.events[name] != nil {
		return home + "/events#" + strings.ToLower(name)
	}
	return ""
}
