// Package publicpages serves the web pages of public tribes as plain HTML, without scripts.
//
// It makes no visibility decisions. It runs ordinary queries as an anonymous caller, to whom
// conversation.Reader shows only public content, and copies selected fields. User ids are never
// copied.
package publicpages

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"html/template"
	"net/url"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Prefix is the URL path prefix of the tribe and post pages.
const Prefix = "/t/"

const (
	// postsPage is the number of posts per page. Each post costs up to three extra queries.
	postsPage = 10
	// datesShown limits the upcoming meetups in the sidebar.
	datesShown = 5
	// summaryChars limits a page's description to the length that link previews display.
	summaryChars = 200
)

var (
	//go:embed page.html
	markup string
	// Style is the stylesheet of all pages.
	//go:embed page.css
	Style []byte
	// StylePath is the stylesheet's URL path. It includes a content hash, so browsers can cache it
	// indefinitely.
	StylePath = fmt.Sprintf("%spage-%.4x.css", Prefix, sha256.Sum256(Style))

	pages = template.Must(template.New("").Parse(markup))
)

// Request is a request for a public page.
type Request struct {
	Query    func(req proto.Message) (proto.Message, *entity.Error) // runs a query as an anonymous caller
	Origin   string                                                 // such as "https://chat.example.com"
	Client   bool                                                   // whether Origin serves the web client
	Language *Language
	Tribe    uint64 // 0 requests the tribe list
	Seq      uint64 // the post to show; 0 requests the tribe's page
	After    string // pagination cursor for tribes, posts or album items

	names map[string]string // cached author names by user ID
}

// A page is the data passed to the template.
type page struct {
	*Language
	Title, Summary, Canonical, Image, Style string
	Further                                 bool     // true after the first page of a list
	Next, Join                              string   // URLs; empty hides the button
	Single                                  bool     // the page shows a single post
	List                                    bool     // the page shows the tribe list
	Tribes                                  []*tribe // set if List is true
	Tribe                                   *tribe   // nil on the tribe list and the 404 page
	Posts                                   []*post
	Dates                                   []*occurrence
	Data                                    []object // JSON-LD for search engines
}

type tribe struct {
	Name, Initial, Path, Cover, Home string
	Description                      []span
	Tags, Rules                      []string
	Members, Hue                     int
}

// Page renders the requested page as HTML. If a query fails, it returns that query's error.
func (req *Request) Page() ([]byte, *entity.Error) {
	if req.Tribe == 0 {
		return req.list()
	}
	t, err := query[*pb.GetTribeResponse](req, &pb.GetTribeRequest{ConversationId: req.Tribe})
	if err != nil {
		return nil, err
	}
	p := &page{Language: req.Language, Style: StylePath, Tribe: req.tribe(t), Single: req.Seq != 0, Further: req.After != ""}
	p.Title = t.Name
	p.Summary = summary(t.Description)
	p.Image = p.Tribe.Cover
	p.Canonical = req.Origin + req.path(req.Seq) + after(req.After)
	if req.Client {
		p.Join = "/#" + req.path(req.Seq)
	}
	if p.Single {
		err = req.onePost(p)
	} else {
		err = req.wall(p)
	}
	if err != nil {
		return nil, err
	}
	p.Summary = cmp.Or(p.Summary, req.Language.Count("Members: %d", p.Tribe.Members))
	if p.Image != "" {
		p.Image = req.Origin + p.Image
	}
	p.Data = req.structuredData(p)
	return render(p), nil
}

// NotFoundPage renders the 404 page, which is the same for private and nonexistent content.
func NotFoundPage(language *Language) []byte {
	return render(&page{Language: language, Style: StylePath, Title: language.Say("Page not found")})
}

func render(p *page) []byte {
	var b bytes.Buffer
	if err := pages.Execute(&b, p); err != nil {
		panic(err) // Only a bug in the template can cause this.
	}
	return b.Bytes()
}

func query[Resp proto.Message](v *Request, req proto.Message) (Resp, *entity.Error) {
	reply, err := v.Query(req)
	resp, _ := reply.(Resp)
	return resp, err
}

func (req *Request) tribe(t *pb.GetTribeResponse) *tribe {
	shown := &tribe{
		Name: t.Name, Initial: initial(t.Name), Path: req.path(0), Members: int(t.Members), Hue: hue(strconv.FormatUint(req.Tribe, 10)),
		Description: spans(&pb.Text{Text: t.Description}), Tags: t.Tags,
		Rules: strings.FieldsFunc(t.Rules, func(r rune) bool { return r == '\n' }),
	}
	if t.Cover != nil {
		shown.Cover = req.file(0, t.Cover)
	}
	if at := centerOf(t.Home); at != nil {
		shown.Home = at.String()
	}
	return shown
}

func (req *Request) wall(p *page) *entity.Error {
	list, err := query[*pb.ListPostsResponse](req, &pb.ListPostsRequest{ConversationId: req.Tribe, Cursor: req.After, Limit: postsPage})
	if err != nil {
		return err
	}
	if list.Cursor != "" {
		p.Next = req.path(0) + after(list.Cursor)
	}
	for _, item := range list.Posts {
		switch one, err := req.post(item); {
		case err == nil:
			p.Posts = append(p.Posts, one)
		case err.Code != entity.NotFound: // Skip posts deleted since the list query.
			return err
		}
	}
	p.Dates, err = req.dates()
	return err
}

func (req *Request) onePost(p *page) *entity.Error {
	found, err := query[*pb.GetPostResponse](req, &pb.GetPostRequest{ConversationId: req.Tribe, Seq: req.Seq})
	if err != nil {
		return err
	}
	one, err := req.post(found.Post)
	if err != nil {
		return err
	}
	if one.Album {
		if p.Next, err = req.wholeAlbum(one); err != nil {
			return err
		}
	}
	p.Posts = []*post{one}
	p.Title = cmp.Or(one.Title, one.Author) + " · " + p.Title
	p.Summary = cmp.Or(summary(one.words), p.Summary)
	if one.Date != nil {
		p.Summary = summary(one.Date.When + ". " + one.words)
	}
	if len(one.Images) > 0 {
		p.Image = one.Images[0].Large
	}
	return nil
}

func (req *Request) path(seq uint64) string {
	if seq == 0 {
		return tribePath(req.Tribe)
	}
	return fmt.Sprintf("%s%d/%d", Prefix, req.Tribe, seq)
}

// file returns the URL path of a post's image, or of the tribe's cover if seq is 0.
func (req *Request) file(seq uint64, image *pb.Image) string {
	return req.path(seq) + "/" + url.PathEscape(image.GetMedia().GetRef())
}

func after(cursor string) string {
	if cursor == "" {
		return ""
	}
	return "?after=" + url.QueryEscape(cursor)
}
