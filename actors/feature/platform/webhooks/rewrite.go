package webhooks

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// rewrite applies replacements to texts, and reports whether any has changed.
func rewrite(texts []text, replacements []*pb.CheckedText) (changed bool, err error) {
	if len(replacements) == 0 {
		return false, nil
	}
	wanted := map[string]string{}
	for _, t := range texts {
		wanted[t.path] = t.value()
	}
	for _, r := range replacements {
		if _, ok := wanted[r.Field]; !ok {
			return false, errRewriteInvalid.With("the call has no such text field")
		}
		wanted[r.Field] = r.Text
	}
	// A masked URL leads nowhere, so its entity or preview is removed.
	retargeted := map[proto.Message]bool{}
	for _, t := range texts {
		if wanted[t.path] == t.value() {
			continue
		}
		changed = true
		if _, isEntity := t.owner.Interface().(*pb.TextEntity); isEntity || t.field.Name() == "url" {
			retargeted[t.owner.Interface()] = true
		}
		if t.formatted() == nil {
			t.set(wanted[t.path])
		}
	}
	for _, t := range texts { // These come last, because they depend on their entities and previews.
		if formatted := t.formatted(); formatted != nil && changed {
			formatted.Entities = slices.DeleteFunc(formatted.Entities, func(e *pb.TextEntity) bool { return retargeted[e] })
			if retargeted[formatted.Preview] {
				formatted.Preview = nil
			}
			conversation.RewriteText(formatted, wanted[t.path])
			t.setCaption(formatted)
		}
	}
	return changed, nil
}

func (t text) set(value string) {
	if t.field.IsList() {
		t.owner.Mutable(t.field).List().Set(t.index, protoreflect.ValueOfString(value))
	} else {
		t.owner.Set(t.field, protoreflect.ValueOfString(value))
	}
}

// formatted returns t with its entities, or nil if it cannot have any. For a caption, the result is a copy.
func (t text) formatted() *pb.Text {
	switch owner := t.owner.Interface().(type) {
	case *pb.Text:
		return owner
	case interface{ GetCaptionEntities() []*pb.TextEntity }:
		if t.field.Name() == "caption" {
			return &pb.Text{Text: t.value(), Entities: slices.Clone(owner.GetCaptionEntities())}
		}
	}
	return nil
}

// setCaption stores the result of formatted, if t is a caption.
func (t text) setCaption(caption *pb.Text) {
	field := t.owner.Descriptor().Fields().ByName("caption_entities")
	if field == nil {
		return
	}
	t.set(caption.Text)
	t.owner.Clear(field)
	for _, e := range caption.Entities {
		t.owner.Mutable(field).List().Append(protoreflect.ValueOfMessage(e.ProtoReflect()))
	}
}
