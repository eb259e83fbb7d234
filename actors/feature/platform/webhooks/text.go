package webhooks

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// textCheckFor returns the hook that checks a command's shared text, or nil if it has none. It returns an
// error if a public command has text without a (user_text) option.
func textCheckFor(m *entity.Method) (entity.CommandHook, error) {
	var errs []error
	shared := false
	for _, f := range textFields(m.New().ProtoReflect().Descriptor(), 0, map[textField]bool{}) {
		shared = shared || f.use == pb.TextField_SHARED || f.use == pb.TextField_EMOJI
		if f.use == 0 && m.IsPublic() {
			errs = append(errs, fmt.Errorf("%s: the field %s in %s is not classified for the pre-send check; write [(kith.v1.user_text) = SHARED] "+
				"if other users can read it, PRIVATE if they cannot, IN_MESSAGE if it becomes part of a message, or STRUCTURED if it is not free text",
				m.Name, f.FullName(), f.ParentFile().Path()))
		}
	}
	if !shared || errs != nil {
		return nil, errors.Join(errs...)
	}
	return func(tx *entity.Tx, req proto.Message) error { return checkText(tx, m.Name, req) }, nil
}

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

// checkText checks the shared text of a request. The handler has already accepted the caller and limited
// the text's size. Tells are skipped, because text is checked in the command that brings it to the server.
func checkText(tx *entity.Tx, method string, req proto.Message) error {
	if !conversation.CheckEnabled.Of(tx) || tx.IsTell() {
		return nil
	}
	var text sharedText
	text.collect(req.ProtoReflect(), 0)
	for _, content := range text.messages() {
		ask := &pb.CheckMessageRequest{Content: content, Method: method}
		if tx.Self().Kind == pb.Kind_CONVERSATION {
			ask.ConversationId = tx.Self().ID
		}
		if err := check(tx, ask); err != nil {
			return err
		}
	}
	return nil
}

// sharedText holds the values of a request that need a check, in the order of their declarations.
type sharedText struct {
	lines    []string
	items    []*pb.Album_Item
	contents []*pb.Content
}

func (t *sharedText) collect(m protoreflect.Message, outer pb.TextField_Use) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case !m.Has(f):
		case f.IsList():
			list := m.Get(f).List()
			use := useOf(f, outer)
			for j := range list.Len() {
				t.add(list.Get(j), use)
			}
		default:
			t.add(m.Get(f), useOf(f, outer))
		}
	}
}

func (t *sharedText) add(v protoreflect.Value, use pb.TextField_Use) {
	shared := use == pb.TextField_SHARED
	switch v := v.Interface().(type) {
	case string:
		if shared && v != "" || use == pb.TextField_EMOJI && strings.ContainsFunc(v, isLetterOrDigit) {
			t.lines = append(t.lines, v)
		}
	case protoreflect.Message:
		if content, ok := v.Interface().(*pb.Content); ok && shared {
			t.contents = append(t.contents, content)
		} else if item, ok := v.Interface().(*pb.Album_Item); ok && shared {
			t.items = append(t.items, item)
		} else {
			t.collect(v, use)
		}
	}
}

func isLetterOrDigit(r rune) bool { return unicode.In(r, unicode.L, unicode.N) }

// messages returns the text as message contents, so that an endpoint needs no code for individual features.
// All strings form one text message, and all album items one album.
func (t *sharedText) messages() []*pb.Content {
	all := t.contents
	if t.items != nil {
		var captions []string
		for _, item := range t.items {
			captions = append(captions, conversation.PlainText(conversation.ContentOf(item)))
		}
		album := &pb.Album{Items: t.items, Caption: strings.TrimSpace(strings.Join(captions, "\n"))}
		all = append(all, &pb.Content{Type: &pb.Content_Album{Album: album}})
	}
	if t.lines != nil {
		all = append(all, pb.TextContent(strings.Join(t.lines, "\n")))
	}
	return all
}
