package publicpages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

type post struct {
	Path, Author, Initial, Day string
	Named                      bool   // Author is a real name, not a placeholder
	Label                      string // set if a model wrote the post
	At                         time.Time
	Hue, Likes, Comments       int
	Title                      string // albums and meetups only
	Text                       []span
	Images                     []postImage
	More                       int // number of album items not in Images
	Link, Host                 string
	Album                      bool
	Date                       *occurrence

	words string
}

// postImage is an image or a video in a post.
type postImage struct {
	Small, Large, Caption string
	Width, Height         uint32
	Video                 bool // the image is a video's poster frame
}

// post builds the template data for a post. Locations, contacts, voice messages and documents are omitted.
func (req *Request) post(item *pb.PostItem) (*post, *entity.Error) {
	content := conversation.MaskSpoilers(item.Content)
	at := time.UnixMilli(item.At).UTC()
	p := &post{
		Path: req.path(item.Seq), At: at, Day: req.Language.Day(at), Likes: int(item.Likes), Comments: int(item.Comments),
		words: conversation.PlainText(content),
	}
	name := req.name(item.By)
	p.Author = cmp.Or(name, req.Language.Say("A member"))
	p.Named = name != ""
	p.Label = req.label(item.Generated)
	if p.Label != "" { // Link previews and search results show only the summary.
		p.words = p.Label + ": " + p.words
	}
	p.Initial = initial(p.Author)
	p.Hue = hue(p.Author)
	text := cmp.Or(conversation.TextOf(content), &pb.Text{})
	marked := func(as string) bool {
		return slices.ContainsFunc(text.Entities, func(e *pb.TextEntity) bool { return e.Type == as })
	}
	switch {
	case marked("album"):
		return p, req.album(p, item.Seq)
	case marked("meetup"):
		return p, req.meetup(p, item.Seq)
	}
	p.Text = spans(text)
	for _, one := range itemsOf(content) {
		p.Images = req.appendImage(p.Images, item.Seq, one, "")
	}
	if to := webAddress(cmp.Or(content.GetPost().GetLink(), content.GetLink()).GetUrl()); to != nil {
		p.Link = to.String()
		p.Host = to.Hostname()
	}
	return p, nil
}

// label returns the label of a generated post, or "" if g is nil.
func (req *Request) label(g *pb.Generated) string {
	switch {
	case g == nil:
		return ""
	case g.Agent:
		return fmt.Sprintf(req.Language.Say("via %s"), g.Provider)
	}
	return req.Language.Say("AI-generated")
}

// name returns an author's name, or "" if their privacy settings do not allow public attribution. Profile photos are
// never shown, because "everyone" in a profile rule means the users of this server.
func (req *Request) name(userID string) string {
	name, known := req.names[userID]
	if known || userID == "" {
		return name
	}
	if may, _ := query[*pb.MayAttributeResponse](req, &pb.MayAttributeRequest{UserId: userID}); may.GetYes() { // On error, stay anonymous.
		card, _ := query[*pb.CardResponse](req, &pb.CardRequest{UserId: userID})
		name = strings.TrimSpace(card.GetPerson().GetFirstName() + " " + card.GetPerson().GetLastName())
	}
	if req.names == nil {
		req.names = map[string]string{}
	}
	req.names[userID] = name
	return name
}

func itemsOf(c *pb.Content) []*pb.Album_Item {
	switch {
	case c.GetImage() != nil:
		return []*pb.Album_Item{{Type: &pb.Album_Item_Image{Image: c.GetImage()}}}
	case c.GetVideo() != nil:
		return []*pb.Album_Item{{Type: &pb.Album_Item_Video{Video: c.GetVideo()}}}
	case c.GetAlbum() != nil:
		return c.GetAlbum().Items
	}
	return c.GetPost().GetItems()
}

// appendImage appends an item's image or video poster. It skips external images, so that a page never
// triggers third-party requests.
func (req *Request) appendImage(all []postImage, seq uint64, item *pb.Album_Item, caption string) []postImage {
	image := cmp.Or(item.GetImage(), item.GetVideo().GetPoster())
	if !conversation.IsFile(image.GetMedia().GetRef()) {
		return all
	}
	path := req.file(seq, image)
	return append(all, postImage{
		Small:   path + "?size=small",
		Large:   path,
		Caption: caption,
		Width:   image.Width,
		Height:  image.Height,
		Video:   item.GetVideo() != nil,
	})
}

func (req *Request) album(p *post, seq uint64) *entity.Error {
	found, err := query[*pb.GetAlbumResponse](req, &pb.GetAlbumRequest{ConversationId: req.Tribe, Seq: seq})
	if err != nil {
		return err
	}
	p.Album = true
	p.Title = found.Album.Title
	p.words = ""
	for _, one := range found.Album.Preview {
		p.Images = req.appendImage(p.Images, seq, one.Item, one.Caption)
	}
	p.More = int(found.Album.Items) - len(p.Images)
	return nil
}

// wholeAlbum replaces an album's preview with a page of its items, and returns the next page's URL, if
// any.
func (req *Request) wholeAlbum(p *post) (next string, err *entity.Error) {
	found, err := query[*pb.AlbumItemsResponse](req, &pb.AlbumItemsRequest{ConversationId: req.Tribe, Seq: req.Seq, Cursor: req.After})
	if err != nil {
		return "", err
	}
	p.Images = nil
	p.More = 0
	for _, one := range found.Items {
		p.Images = req.appendImage(p.Images, req.Seq, one.Item, one.Caption)
	}
	if found.Cursor != "" {
		next = p.Path + after(found.Cursor)
	}
	return next, nil
}
