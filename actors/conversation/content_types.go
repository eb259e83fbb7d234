package conversation

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Content declares a type of content that belongs to a feature: Custom messages and text entities
// with this type. Types that no feature declares are stored as they are.
func Content(name string, rules ContentRules) entity.Part { return entity.Define(name, rules) }

// ContentRules check what clients send of a type of content. Without a function, only the
// feature sends it: see ValidateContent. The functions must be pure.
type ContentRules struct {
	Custom func(p *policy.Policy, data string) error      // checks the data of a Custom message
	Mark   func(p *policy.Policy, e *pb.TextEntity) error // checks a text entity
}

func validateCustom(v entity.Viewer, c *pb.Custom, own []string) error {
	rules, declared := entity.Defined[ContentRules](v, c.GetType())
	switch {
	case c.GetType() == "":
		return entity.Errorf(entity.Invalid, "a custom message needs a type")
	case !declared || slices.Contains(own, c.Type):
		return nil
	case rules.Custom == nil:
		return entity.Errorf(entity.Denied, "clients cannot send messages of type %q", c.Type)
	}
	return rules.Custom(v.Policy(), c.Data)
}

func validateMark(v entity.Viewer, e *pb.TextEntity, own []string) error {
	rules, declared := entity.Defined[ContentRules](v, e.Type)
	switch {
	case !declared || slices.Contains(own, e.Type):
		return nil
	case rules.Mark == nil:
		return entity.Errorf(entity.Denied, "clients cannot send text entities of type %q", e.Type)
	}
	return rules.Mark(v.Policy(), e)
}

// Sendable reports whether clients can send a content. If not, they cannot edit it either.
func Sendable(v entity.Viewer, c *pb.Content) bool {
	sent, err := Copy(v, c)
	return err == nil && sent == c
}

// Copy returns the content of a message for another conversation. A text loses the entities that
// clients cannot send, because the rows of their feature stay with the original. Other content
// that clients cannot send is refused.
func Copy(v entity.Viewer, c *pb.Content) (*pb.Content, error) {
	if c.GetImage().GetOnce() {
		return nil, entity.Errorf(entity.Denied, "a picture that opens once cannot be forwarded")
	}
	if c.GetLive() != nil {
		return nil, entity.Errorf(entity.Denied, "a live location cannot be forwarded")
	}
	if custom := c.GetCustom(); custom != nil {
		return c, validateCustom(v, custom, nil)
	}
	refused := func(e *pb.TextEntity) bool { return validateMark(v, e, nil) != nil }
	text := c.GetText()
	if !slices.ContainsFunc(text.GetEntities(), refused) {
		return c, nil
	}
	rest := slices.DeleteFunc(slices.Clone(text.Entities), refused)
	return pb.TextContent(text.Text, rest...), nil
}
