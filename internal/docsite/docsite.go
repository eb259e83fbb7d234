// Package docsite builds the documentation that a server serves: the API reference, the guides in
// docs/, the public .proto files, /openapi.json and /llms.txt.
//
// The reference combines the running server's methods and policy with the comments and effects that
// `make generate` writes to facts/. Pages are served as Markdown and as HTML. Code blocks that name
// a file are run by test/docs, or by test/clients if they need a model.
package docsite

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"path"
	"sync"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/sdk/typescript"
	"kith.example/web"
)

const (
	home        = "/docs"
	openAPIPath = "/openapi.json"
	llmsPath    = "/llms.txt"
)

//go:embed facts look
var embedded embed.FS

// Server describes the running server whose API is documented.
type Server struct {
	Registry    *entity.Registry
	Policies    []*policy.Policy // one per tenant
	Development bool             // lets the "Try it" form run commands without confirmation
}

// Paths lists the URL patterns of the site, in the syntax of httpapi.Route.
var Paths = []string{home, home + "/{file...}", openAPIPath, llmsPath}

// Files returns a lookup function for the site. The function maps a URL path to a file name and a
// function that renders the file, or returns a nil body if the path is unknown. The site is built on the
// first request.
func Files(s Server) func(path string) (name string, body func() []byte) {
	files := sync.OnceValue(func() map[string]func() []byte { return newSite(s).files() })
	return func(at string) (string, func() []byte) {
		if at == home || at == home+"/" {
			at = home + "/index"
		}
		if body := files()[at+".html"]; body != nil {
			return at + ".html", body
		}
		if path.Ext(at) == ".html" {
			return "", nil // Pages are served only at their canonical URL, without ".html".
		}
		return at, files()[at]
	}
}

func (s *site) files() map[string]func() []byte {
	files := map[string]func() []byte{
		openAPIPath:              s.openAPI,
		exportSchemaPath:         s.exportSchema,
		llmsPath:                 s.llms,
		home + "/kith-types.tgz": typesPackage,
		home + "/kith.svg":       func() []byte { return []byte(web.Logo) },
		home + "/docs.css":       func() []byte { return append([]byte(web.Stylesheet), read("look/docs.css")...) },
		home + "/docs.js":        func() []byte { return read("look/docs.js") },
	}
	protos := s.protoFiles()
	files[protoArchivePath] = func() []byte { return tarball(protos) }
	for name, text := range protos {
		files[protoDir+name] = func() []byte { return text }
	}
	pages := []page{{Name: "index", Title: "Documentation", text: s.indexPage}}
	for _, c := range s.chapters() {
		pages = append(pages, c.Pages...)
	}
	for _, m := range s.methods {
		pages = append(pages, page{Name: m.Name, Title: m.Name, Method: m, text: func() string { return s.methodPage(m) }})
	}
	for _, p := range pages {
		files[home+"/"+p.Name+".html"] = func() []byte { return s.html(p) }
		files[home+"/"+p.Name+".md"] = func() []byte { return []byte(p.text()) }
	}
	return files
}

// typesPackage returns an npm tarball that contains the web client's TypeScript API types.
func typesPackage() []byte {
	manifest := fmt.Sprintf(`{"name": "kith-types", "version": "0.%d.0", "license": "Apache-2.0", "type": "module", "types": "index.d.ts"}`, entity.Contract)
	return tarball(map[string][]byte{"package/package.json": []byte(manifest), "package/index.d.ts": []byte(typescript.Types)})
}

// tarball returns a gzipped tar archive of files, which are keyed by path.
func tarball(files map[string][]byte) []byte {
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	w := tar.NewWriter(zipped)
	for _, name := range names(files) {
		check(w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(files[name]))}))
		must(w.Write(files[name]))
	}
	check(w.Close())
	check(zipped.Close())
	return b.Bytes()
}

func read(name string) []byte { return must(embedded.ReadFile(name)) }

// check panics if err is not nil. An error here is a bug, because all input is embedded and all output
// goes to memory.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
