package imports

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// missingFilePrefix starts the ref of a file that the importer could not upload.
const missingFilePrefix = "file:"

// acceptContent is conversation.AcceptContent, but keeps what it can of content that is partly invalid. A skipped
// message could not be imported later at its place in the history.
func acceptContent(tx *entity.Tx, d *draft) (*pb.Content, error) {
	c := d.source.Content
	if c.GetImage().GetOnce() {
		return nil, entity.ErrFieldInvalid.With("image.once", "cannot be imported")
	}
	if refs := conversation.MediaRefs(c); slices.ContainsFunc(refs, isMissing) {
		c = withoutMissingFiles(c, refs)
		d.warn(pb.ImportResult_FILE_MISSING)
	}
	if conversation.ValidateContent(tx, c) != nil && len(conversation.TextOf(c).GetEntities()) > 0 {
		c = withoutEntities(c)
		d.warn(pb.ImportResult_FORMATTING_DROPPED)
	}
	accepted, err := acceptFiles(tx, c, d.source.Author.GetUserId())
	if errors.Is(err, conversation.ErrFileTypeMismatch) && c.GetAlbum() == nil {
		d.warn(pb.ImportResult_SENT_AS_DOCUMENT)
		return acceptFiles(tx, asDocument(c), d.source.Author.GetUserId())
	}
	return accepted, err
}

// acceptFiles lets the tenant attach the files of a message's author, as well as its own.
func acceptFiles(tx *entity.Tx, c *pb.Content, author string) (accepted *pb.Content, err error) {
	caller := tx.Caller()
	if refs := conversation.Files(c); len(refs) > 0 && author != "" && caller.IsTenant() {
		if owner, _ := conversation.ParseFileRef(tx, refs[0]); owner == tx.Person(author).Number {
			caller = tx.Person(author)
		}
	}
	tx.As(caller, func() { accepted, err = conversation.AcceptContent(tx, c, nil) })
	return accepted, err
}

func isMissing(ref string) bool { return strings.HasPrefix(ref, missingFilePrefix) }

// withoutMissingFiles returns a text with c's caption and the names of its files. A video only loses its poster if
// that is all that is missing.
func withoutMissingFiles(c *pb.Content, refs []string) *pb.Content {
	if video := c.GetVideo(); video != nil && !isMissing(video.Media.GetRef()) {
		c = c.CloneVT()
		c.GetVideo().Poster = nil
		return c
	}
	caption := conversation.TextOf(c)
	var lines []string
	if caption.GetText() != "" {
		lines = append(lines, caption.Text)
	}
	for _, ref := range slices.DeleteFunc(refs, func(ref string) bool { return !isMissing(ref) }) {
		name := cmp.Or(c.GetFile().GetName(), path.Base(strings.TrimPrefix(ref, missingFilePrefix)))
		lines = append(lines, "📎 "+conversation.SanitizeFileName(name))
	}
	text := pb.TextContent(strings.Join(lines, "\n"), caption.GetEntities()...)
	text.Ext = c.Ext
	return text
}

func withoutEntities(c *pb.Content) *pb.Content {
	c = c.CloneVT()
	if text := c.GetText(); text != nil {
		text.Entities = nil
	}
	c.SetCaption(&pb.Text{Text: conversation.PlainText(c)})
	return c
}

// asDocument returns c's main file and caption as a document.
func asDocument(c *pb.Content) *pb.Content {
	refs := conversation.Files(c)
	file := &pb.File{Media: &pb.Media{Ref: refs[len(refs)-1]}} // A video follows its poster.
	document := &pb.Content{Type: &pb.Content_File{File: file}, Ext: c.Ext}
	document.SetCaption(conversation.TextOf(c))
	return document
}
