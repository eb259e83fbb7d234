// Package publicpages makes the pages that public tribes have on the open web: plain HTML, without a script.
//
// It decides nothing about who may see what. It calls the ordinary queries as somebody who is not signed in, for whom
// conversation.Reader shows only what is on the web, and copies a few of their fields. User ids are not among them.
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

	"kith/actors/entity"
	"kith/actors/pb"
)

// Prefix begins the paths of all pages.
const Prefix = "/t/"

const (
	// postsPage bounds the posts of a page. Each takes up to three more queries.
	postsPage = 10
	// datesShown bounds the gatherings beside them.
	datesShown = 5
	// summaryChars is as much as link previews show.
	summaryChars = 200
)

var (
	//go:embed page.html
	markup string
	// Style is the stylesheet of all pages.
	//go:embed page.css
	Style []byte
	// StylePath changes with Style, so that browsers can keep it.
	StylePath = fmt.Sprintf("%spage-%.4x.css", Prefix, sha256.Sum256(Style))

	pages = template.Must(template.New("").Parse(markup))
)

// A Visit is a request for a page.
type Visit struct {
	Ask      func(req proto.Message) (proto.Message, *entity.Error) // runs a query as somebody who is not signed in
	Origin   string                                                 // such as "https://chat.example.com"
	Client   bool                                                   // the web client is served there
	Language *Language
	Tribe    uint64 // 0: the list of tribes
	Seq      uint64 // 0: the page of the tribe
	After    string // the cursor of the tribes, of the posts, or of the items of an album

	names map[string]string // by user id
}

// A page is all that the template gets.
type page struct {
	*Language
	Title, Summary, Canonical, Picture, Style string
	Further                                   bool     // It is not the first page of a list.
	Next, Join                                string   // addresses; empty: there is none
	Single                                    bool     // It is the page of one post.
	List                                      bool     // It is the list of tribes.
	Tribes                                    []*tribe // of that list
	Tribe                                     *tribe   // nil: it is that list, or there is no such page
	Posts                                     []*post
	Dates                                     []*date
	Data                                      []object // for search engines
}

type tribe struct {
	Name, Initial, Path, Cover, Home string
	Description                      []span
	Tags, Rules                      []string
	Members, Hue                     int
}

// Page returns the page, or the refusal of a query.
func (v *Visit) Page() ([]byte, *entity.Error) {
	if v.Tribe == 0 {
		return v.list()
	}
	t, err := ask[*pb.GetTribeResponse](v, &pb.GetTribeRequest{ConversationId: v.Tribe})
	if err != nil {
		return nil, err
	}
	p := &page{Language: v.Language, Style: StylePath, Tribe: v.tribe(t), Single: v.Seq != 0, Further: v.After != ""}
	p.Title, p.Summary, p.Picture, p.Canonical = t.Name, summary(t.Description), p.Tribe.Cover, v.Origin+v.path(v.Seq)+after(v.After)
	if v.Client {
		p.Join = "/#" + v.path(v.Seq)
	}
	if p.Single {
		err = v.onePost(p)
	} else {
		err = v.wall(p)
	}
	if err != nil {
		return nil, err
	}
	if p.Summary = cmp.Or(p.Summary, v.Language.Count("Members: %d", p.Tribe.Members)); p.Picture != "" {
		p.Picture = v.Origin + p.Picture
	}
	p.Data = v.data(p)
	return render(p), nil
}

// Missing returns the page for everything that is not on the web, whatever the reason.
func Missing(language *Language) []byte {
	return render(&page{Language: language, Style: StylePath, Title: language.Say("There is no such page")})
}

func render(p *page) []byte {
	var b bytes.Buffer
	if err := pages.Execute(&b, p); err != nil {
		panic(err) // Not possible, unless the template names a field that does not exist.
	}
	return b.Bytes()
}

func ask[Resp proto.Message](v *Visit, req proto.Message) (Resp, *entity.Error) {
	reply, err := v.Ask(req)
	resp, _ := reply.(Resp)
	return resp, err
}

func (v *Visit) tribe(t *pb.GetTribeResponse) *tribe {
	shown := &tribe{
		Name: t.Name, Initial: initial(t.Name), Path: v.path(0), Members: int(t.Members), Hue: hue(strconv.FormatUint(v.Tribe, 10)),
		Description: spans(&pb.Text{Text: t.Description}), Tags: t.Tags,
		Rules: strings.FieldsFunc(t.Rules, func(r rune) bool { return r == '\n' }),
	}
	if t.Cover != nil {
		shown.Cover = v.file(0, t.Cover)
	}
	if at := middleOf(t.Home); at != nil {
		shown.Home = at.String()
	}
	return shown
}

func (v *Visit) wall(p *page) *entity.Error {
	list, err := ask[*pb.ListPostsResponse](v, &pb.ListPostsRequest{ConversationId: v.Tribe, Cursor: v.After, Limit: postsPage})
	if err != nil {
		return err
	}
	if list.Cursor != "" {
		p.Next = v.path(0) + after(list.Cursor)
	}
	for _, item := range list.Posts {
		switch one, err := v.post(item); {
		case err == nil:
			p.Posts = append(p.Posts, one)
		case err.Code != entity.NotFound: // Otherwise it has just gone.
			return err
		}
	}
	p.Dates, err = v.dates()
	return err
}

func (v *Visit) onePost(p *page) *entity.Error {
	found, err := ask[*pb.GetPostResponse](v, &pb.GetPostRequest{ConversationId: v.Tribe, Seq: v.Seq})
	if err != nil {
		return err
	}
	one, err := v.post(found.Post)
	if err != nil {
		return err
	}
	if one.Album {
		if p.Next, err = v.wholeAlbum(one); err != nil {
			return err
		}
	}
	p.Posts = []*post{one}
	p.Title, p.Summary = cmp.Or(one.Title, one.Author)+" · "+p.Title, cmp.Or(summary(one.words), p.Summary)
	if one.Date != nil {
		p.Summary = summary(one.Date.When + ". " + one.words)
	}
	if len(one.Pictures) > 0 {
		p.Picture = one.Pictures[0].Large
	}
	return nil
}

func (v *Visit) path(seq uint64) string {
	if seq == 0 {
		return tribePath(v.Tribe)
	}
	return fmt.Sprintf("%s%d/%d", Prefix, v.Tribe, seq)
}

// file returns the path of a picture of a post or, without a seq, of the cover.
func (v *Visit) file(seq uint64, picture *pb.Image) string {
	return v.path(seq) + "/" + url.PathEscape(picture.GetMedia().GetRef())
}

func after(cursor string) string {
	if cursor == "" {
		return ""
	}
	return "?after=" + url.QueryEscape(cursor)
}
