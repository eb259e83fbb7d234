package conversation

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The values of the policy key reserved_custom_types.
const (
	reserveNone     = "none"
	reservePrefixed = "prefixed"
	reserveAll      = "all"
)

// reservedTypePrefix starts the custom types that reservePrefixed leaves to server keys.
const reservedTypePrefix = "app."

var reservedCustomTypes = policy.NewChoice("reserved_custom_types", reserveNone, policy.Setting[string]{
	Choices:  []string{reserveNone, reservePrefixed, reserveAll},
	Profiles: map[string]string{"embedded": reserveAll},
	About: "says which custom message types only server keys can send, edit, schedule or forward: none, those that start with \"" + reservedTypePrefix +
		"\", or all. It cannot apply to end-to-end encrypted messages.",
})

// Content declares a content type that a feature owns. The rules apply to Custom messages and text
// entities of that type. Undeclared types are stored unchanged.
func Content(name string, rules ContentRules) entity.Part { return entity.Define(name, rules) }

// ContentRules validate client input for a content type. If a function is nil, only the owning feature can
// send that form of the type; see ValidateContent. The functions must be pure.
type ContentRules struct {
	Custom func(p *policy.Policy, data string) error      // checks the data of a Custom message
	Mark   func(p *policy.Policy, e *pb.TextEntity) error // checks a text entity
}

func validateCustom(v entity.Viewer, c *pb.Custom, own []string) error {
	rules, declared := entity.Defined[ContentRules](v, c.GetType())
	switch {
	case c.GetType() == "":
		return entity.ErrFieldRequired.With("custom.type")
	case !declared && isLeftToKeys(v, c.Type):
		return errReservedContentType.With(c.Type)
	case !declared || slices.Contains(own, c.Type):
		return nil
	case rules.Custom == nil:
		return errReservedContentType.With(c.Type)
	}
	return rules.Custom(v.Policy(), c.Data)
}

// isLeftToKeys reports whether the policy forbids the caller to put an app's custom type into this conversation. Elsewhere,
// such as in a report, a user may quote any type.
func isLeftToKeys(v entity.Viewer, customType string) bool {
	mode := reservedCustomTypes.Of(v)
	isReserved := mode == reserveAll || mode == reservePrefixed && strings.HasPrefix(customType, reservedTypePrefix)
	return isReserved && v.Caller().Key() == "" && v.Self().Kind == pb.Kind_CONVERSATION
}

func validateEntityRules(v entity.Viewer, e *pb.TextEntity, own []string) error {
	rules, declared := entity.Defined[ContentRules](v, e.Type)
	switch {
	case !declared || slices.Contains(own, e.Type):
		return nil
	case rules.Mark == nil:
		return errReservedTextEntityType.With(e.Type)
	}
	return rules.Mark(v.Policy(), e)
}

// Sendable reports whether clients can send c. Content that they cannot send cannot be edited either.
func Sendable(v entity.Viewer, c *pb.Content) bool {
	sent, err := Copy(v, c)
	return err == nil && sent == c
}

// Copy prepares c for forwarding. It strips text entities that clients cannot send, because their
// feature's rows are not copied. It returns an error for other content that cannot be forwarded.
func Copy(v entity.Viewer, c *pb.Content) (*pb.Content, error) {
	if c.GetImage().GetOnce() {
		return nil, errViewOnceNotForwardable
	}
	if c.GetLive() != nil {
		return nil, errLiveLocationNotForwardable
	}
	if c.GetCall() != nil {
		return nil, errCallRecordNotSendable
	}
	if c.GetInvoice() != nil || c.GetPaymentReceipt() != nil {
		return nil, errPaymentContentNotSendable
	}
	if custom := c.GetCustom(); custom != nil {
		return c, validateCustom(v, custom, nil)
	}
	refused := func(e *pb.TextEntity) bool { return validateEntityRules(v, e, nil) != nil }
	text := c.GetText()
	if !slices.ContainsFunc(text.GetEntities(), refused) {
		return c, nil
	}
	rest := slices.DeleteFunc(slices.Clone(text.Entities), refused)
	stripped := pb.TextContent(text.Text, rest...)
	stripped.Ext = c.Ext
	return stripped, nil
}
