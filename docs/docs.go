// Package docs builds the documentation that a server serves: the API reference, the guides in this
// directory, /openapi.json and /llms.txt.
//
// The reference combines the running server's methods and policy with the comments and effects that
// `make generate` writes to facts/. Pages are served as Markdown and as HTML. Code blocks that name
// a file are run by test/docs, or by test/clients if they need a model.
package docs

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"path"
	"strings"
	"sync"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/web"
)

const (
	home        = "/docs"
	openAPIPath = "/openapi.json"
	llmsPath    = "/llms.txt"
)

//go:embed *.md facts look
var embedded embed.FS

// A Server is what the documentation describes.
type Server struct {
	Registry    *entity.Registry
	Policies    []*policy.Policy // of all tenants
	Development bool             // its data is not real, so commands can be tried without a warning
}

// Files returns a function that finds the file at a path: see httpapi.Docs. Nothing is read or made
// before somebody asks for it.
func Files(s Server) func(path string) (name string, body func() []byte) {
	files := sync.OnceValue(func() map[string]func() []byte { return newSite(s).files() })
	return func(at string) (string, func() []byte) {
		if !strings.HasPrefix(at, home) && at != openAPIPath && at != llmsPath {
			return "", nil
		}
		if at == home || at == home+"/" {
			at = home + "/index"
		}
		if body := files()[at+".html"]; body != nil {
			return at + ".html", body
		}
		if path.Ext(at) == ".html" {
			return "", nil // A page has one address.
		}
		return at, files()[at]
	}
}

// A page is one page of the documentation.
type page struct {
	Name, Title, About string
	text               func() string // Markdown
	Method             *method       // nil for other pages
}

// A chapter has the pages for one kind of reader.
type chapter struct {
	Title string
	Pages []page
}

// chapters returns the pages that are not about one method.
func (s *site) chapters() []chapter {
	guide := func(name, about string) page {
		text := string(read(name + ".md"))
		title, _, _ := strings.Cut(strings.TrimPrefix(text, "# "), "\n")
		return page{Name: name, Title: title, About: about, text: func() string { return text }}
	}
	return []chapter{
		{"Building an app", []page{
			guide("guide", "From an empty folder to a chat on a phone."),
			guide("community", "A tribe with posts, comments, likes and a meetup, in a small program."),
			guide("requests", "WebSocket and HTTP, retries, codes, and types for TypeScript."),
			guide("sync", "How a client misses nothing, however long it was away."),
			guide("client", "What goes over the socket, for those without an SDK."),
			guide("backend", "How your own server signs tokens, and calls methods with a server key."),
			guide("webhooks", "What your own server hears of messages and accounts, and how it checks messages."),
		}},
		{"What Kith does", []page{
			guide("accounts", "Signing up and in, and what happens when a phone is stolen."),
			guide("people", "Devices, ages, terms, consents, contacts, a copy of all data, and erasure."),
			guide("files", "Images, voice, videos and documents: uploading, sending and fetching them."),
			guide("tribes", "Roles, posts, comments, meetups, albums, the feed and public pages."),
			guide("rooms", "Many people at one moment, with nothing stored."),
			guide("nearby", "People and places around, encounters, live locations, and what each lets others know."),
			guide("push", "Notifications for browsers and phones: tokens, what a device receives, and providers."),
			guide("search", "Finding messages and people, what one has missed, and reminders."),
			guide("assistants", "Models that answer in conversations: what they read, how answers stream, and who reviews them."),
			guide("ai", "Assistants for programs that speak the OpenAI API."),
			guide("translation", "Messages in another language, and voice as text."),
		}},
		{"Operating", []page{
			guide("operating", "TLS, settings, monitoring, backups, and every command."),
			guide("guarantees", "What is promised, and how far each promise goes."),
			guide("limitations", "Known limits in rare cases."),
			guide("policy", "The limits and switches of a tenant, with their values in each profile."),
		}},
		{"Reference", []page{
			{Name: "events", Title: "Events and signals", About: "Everything that the server says by itself.", text: s.eventsPage},
			{Name: "types", Title: "Types", About: "The parts of requests, replies and events.", text: s.typesPage},
			{Name: "limits", Title: "Limits", About: "How much and how long, on this server.", text: s.limitsPage},
			guide("glossary", "The terms of the API and the code."),
		}},
	}
}

func (s *site) files() map[string]func() []byte {
	files := map[string]func() []byte{
		openAPIPath:              s.openAPI,
		llmsPath:                 s.llms,
		home + "/kith-types.tgz": typesPackage,
		home + "/kith.svg":       func() []byte { return []byte(web.Logo) },
		home + "/docs.css":       func() []byte { return append([]byte(web.Stylesheet), read("look/docs.css")...) },
		home + "/docs.js":        func() []byte { return read("look/docs.js") },
	}
	pages := []page{{Name: "index", Title: "Build on Kith", text: s.indexPage}}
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

// typesPackage returns a package for npm with the web client's own file of types.
func typesPackage() []byte {
	manifest := fmt.Sprintf(`{"name": "kith-types", "version": "0.%d.0", "license": "Apache-2.0", "type": "module", "types": "index.d.ts"}`, entity.Contract)
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	w := tar.NewWriter(zipped)
	for _, file := range [][2]string{{"package.json", manifest}, {"index.d.ts", web.Types}} {
		check(w.WriteHeader(&tar.Header{Name: "package/" + file[0], Mode: 0o644, Size: int64(len(file[1]))}))
		must(w.Write([]byte(file[1])))
	}
	check(w.Close())
	check(zipped.Close())
	return b.Bytes()
}

func read(name string) []byte { return must(embedded.ReadFile(name)) }

// check is for errors that are not possible: all input is embedded, and all output is in memory.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
