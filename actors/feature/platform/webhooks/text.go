package webhooks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// A textField is a field with the classification that applies to it, or 0 if there is none.
type textField struct {
	protoreflect.FieldDescriptor
	use pb.TextField_Use
}

// textFields returns the text fields of d, at any depth. It skips the fields in seen, so that it terminates
// on recursive types.
func textFields(d protoreflect.MessageDescriptor, outer pb.TextField_Use, seen map[textField]bool) (all []textField) {
	for i := range d.Fields().Len() {
		f := textField{d.Fields().Get(i), useOf(d.Fields().Get(i), outer)}
		if seen[f] {
			continue
		}
		seen[f] = true
		if isText(f) {
			all = append(all, f)
		} else if f.Message() != nil {
			all = append(all, textFields(f.Message(), f.use, seen)...)
		}
	}
	return all
}

// isText reports whether f is a string, or a message that the webhook receives as a whole.
func isText(f protoreflect.FieldDescriptor) bool {
	if m := f.Message(); m != nil {
		return m.FullName() == proto.MessageName(&pb.Content{}) || m.FullName() == proto.MessageName(&pb.Album_Item{})
	}
	return f.Kind() == protoreflect.StringKind
}

// useOf returns a field's classification. outer is the classification of the field that contains it.
func useOf(f protoreflect.FieldDescriptor, outer pb.TextField_Use) pb.TextField_Use {
	if name := string(f.Name()); f.Message() == nil && (strings.HasSuffix(name, "_id") || strings.HasSuffix(name, "_ids")) {
		outer = pb.TextField_STRUCTURED
	}
	return cmp.Or(proto.GetExtension(f.Options(), pb.E_UserText).(pb.TextField_Use), outer)
}

// A text is one string of a request that other users can read.
type text struct {
	path  string // such as "content.album.items[1].image.caption"
	use   pb.TextField_Use
	whole proto.Message // the outermost Content or album item that contains it, or nil

	owner protoreflect.Message
	field protoreflect.FieldDescriptor
	index int // in a repeated field
}

// textsOf returns the texts of m in the order of their declarations. Inside content, they include empty ones, because a
// callback can add a caption. The texts refer to m, so rewrite changes it.
func textsOf(m proto.Message, prefix string, use pb.TextField_Use) []text {
	return appendTexts(nil, m.ProtoReflect(), text{path: prefix, use: use})
}

func appendTexts(all []text, m protoreflect.Message, outer text) []text {
	switch m.Interface().(type) {
	case *pb.Content, *pb.Album_Item:
		outer.whole = cmp.Or(outer.whole, m.Interface())
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Message() == nil && f.Kind() != protoreflect.StringKind || !m.Has(f) && (f.Message() != nil || outer.whole == nil) {
			continue
		}
		t := text{path: outer.path + string(f.Name()), use: useOf(f, outer.use), whole: outer.whole, owner: m, field: f}
		if !f.IsList() {
			all = t.appendValue(all, m.Get(f))
			continue
		}
		list := m.Get(f).List()
		for j := range list.Len() {
			item := t
			item.path = fmt.Sprintf("%s[%d]", t.path, j)
			item.index = j
			all = item.appendValue(all, list.Get(j))
		}
	}
	return all
}

func (t text) appendValue(all []text, v protoreflect.Value) []text {
	if t.field.Message() != nil {
		t.path += "."
		return appendTexts(all, v.Message(), t)
	}
	switch owner := t.owner.Interface().(type) {
	case *pb.TextEntity:
		if owner.Type == "mention" {
			return all
		}
	case *pb.Custom:
		if t.field.Name() == "type" {
			return all
		}
	}
	if t.use == pb.TextField_SHARED || t.use == pb.TextField_IN_MESSAGE || t.use == pb.TextField_EMOJI && strings.ContainsFunc(v.String(), isLetterOrDigit) {
		return append(all, t)
	}
	return all
}

func isLetterOrDigit(r rune) bool { return unicode.In(r, unicode.L, unicode.N) }

func (t text) value() string {
	if t.field.IsList() {
		return t.owner.Get(t.field).List().Get(t.index).String()
	}
	return t.owner.Get(t.field).String()
}

// addTo lists t in a check, unless it is empty.
func (t text) addTo(ask *pb.CheckMessageRequest) {
	if value := t.value(); value != "" {
		ask.Texts = append(ask.Texts, &pb.CheckedText{Field: t.path, Text: value})
	}
}

// sharedChecks returns the shared texts as message contents, so that an endpoint needs no code for individual features.
// All strings form one text message, and all album items one album.
func sharedChecks(texts []text) (all []*pb.CheckMessageRequest) {
	items, lines := &pb.CheckMessageRequest{}, &pb.CheckMessageRequest{}
	album := &pb.Album{}
	for _, t := range texts {
		if t.use == pb.TextField_IN_MESSAGE {
			continue
		}
		switch whole := t.whole.(type) {
		case *pb.Content:
			if len(all) == 0 || all[len(all)-1].Content != whole {
				all = append(all, &pb.CheckMessageRequest{Content: whole})
			}
			t.addTo(all[len(all)-1])
		case *pb.Album_Item:
			if !slices.Contains(album.Items, whole) {
				album.Items = append(album.Items, whole)
				album.Caption = strings.TrimSpace(album.Caption + "\n" + conversation.PlainText(conversation.ContentOf(whole)))
			}
			t.addTo(items)
		default:
			t.addTo(lines)
		}
	}
	if album.Items != nil {
		items.Content = &pb.Content{Type: &pb.Content_Album{Album: album}}
		all = append(all, items)
	}
	if lines.Texts != nil {
		lines.Content = joinTexts(lines.Texts)
		all = append(all, lines)
	}
	return all
}

// joinTexts returns a text message with one line for each text.
func joinTexts(texts []*pb.CheckedText) *pb.Content {
	var lines []string
	for _, t := range texts {
		lines = append(lines, t.Text)
	}
	return pb.TextContent(strings.Join(lines, "\n"))
}
