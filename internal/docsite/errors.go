package docsite

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

const (
	// maxUnfoldedErrors is the longest list of errors that a method's page does not split.
	maxUnfoldedErrors = 10
	// otherErrors is the heading of a method's uncommon errors. It ends the page, and is folded in HTML.
	otherErrors = "Other errors"
)

// commonReasons lists errors that users meet in everyday use of a correct app. An error that a method's comment names is
// also common for that method.
var commonReasons = []string{
	"conversation_not_found", "message_not_found", "user_not_found",
	"account_limited", "member_restricted", "right_requires_admin", "staff_role_required",
	"cannot_message_user", "message_request_limit_reached", "slow_mode_wait", "text_empty", "room_sender_rate_limited",
	"chat_name_required", "chat_name_too_long", "meetup_in_past", "meetup_ends_before_start", "meetup_over", "waitlist_full",
	"challenge_expired", "code_incorrect", "password_incorrect", "invalid_email_or_phone", "sign_in_rate_limited",
}

// errorsPage lists all declared errors, grouped by code.
func (s *site) errorsPage() string {
	var b markdown
	b.line("# Error reasons\n\nEvery error has a general `code` and a specific `reason`. Each name in braces is a key of the error's `params`. " +
		"Reasons and parameter names are stable, but messages may change. See [API requests and errors](api.md#handle-errors) for the format.")
	byCode := s.errorsByCode()
	for _, code := range names(byCode) {
		b.line("\n## %s\n\n| Reason | Message |\n| --- | --- |", code)
		for _, e := range byCode[code] {
			b.line("| `%s` | %s |", e.Reason, cell(e.Msg))
		}
	}
	return b.String()
}

func (s *site) errorsByCode() map[string][]*entity.Error {
	all := map[string][]*entity.Error{}
	for _, e := range s.errors {
		all[e.Code.String()] = append(all[e.Code.String()], e)
	}
	return all
}

// methodErrors writes the errors of a method, the common ones first.
func (s *site) methodErrors(b *markdown, m *method) {
	b.line("\n## Errors\n\nShared checks, such as authentication, rate limits and membership, can return [other reasons](errors.md). " +
		"Handle an unknown reason by its [code](api.md#handle-errors).")
	all := s.errorTexts(m)
	var common, other []string
	for _, text := range all {
		_, reason, _ := splitError(text)
		if slices.Contains(commonReasons, reason) || strings.Contains(s.comment(m.rpc), "`"+reason+"`") {
			common = append(common, text)
		} else {
			other = append(other, text)
		}
	}
	if len(all) <= maxUnfoldedErrors || len(common) == 0 || len(other) == 0 {
		s.errorTable(b, m, slices.Concat(common, other))
		return
	}
	s.errorTable(b, m, common)
	b.line("\n### %s", otherErrors)
	s.errorTable(b, m, other)
}

// errorTable writes some of a method's errors, with this server's limits in their messages.
func (s *site) errorTable(b *markdown, m *method, texts []string) {
	if len(texts) > 0 {
		b.line("\n| Reason | Code | Message |\n| --- | --- | --- |")
	}
	for _, text := range texts {
		name, reason, message := splitError(text)
		code, _ := entity.CodeOfName(name)
		for _, key := range m.Limits {
			value := s.value(policy.KeyOf(key))
			if value == nil || value == 0 { // Zero often means unlimited.
				value = "…"
			}
			message = strings.ReplaceAll(message, "{"+key+"}", fmt.Sprint(value))
		}
		b.line("| `%s` | `%s` %d | %s |", reason, name, code.HTTP(), cell(message))
	}
}

// errorTexts returns the errors that the generator found for a method, and those that the method's
// comment names, sorted by code. See splitError for their format.
func (s *site) errorTexts(m *method) []string {
	texts := slices.Clone(m.Refusals)
	comment := s.comment(m.rpc)
	found := strings.Join(m.Refusals, "\n")
	for _, e := range s.errors {
		if strings.Contains(comment, "`"+e.Reason+"`") && !strings.Contains(found, " "+e.Reason+":") {
			texts = append(texts, fmt.Sprintf("%s %s: %s", e.Code, e.Reason, e.Msg))
		}
	}
	slices.Sort(texts)
	return texts
}

// splitError parses "code reason: message", the format of errors in the facts directory.
func splitError(text string) (code, reason, message string) {
	code, text, _ = strings.Cut(text, " ")
	reason, message, _ = strings.Cut(text, ": ")
	return code, reason, message
}

// errorSummary describes the error response of a method in OpenAPI.
func (s *site) errorSummary(m *method) string {
	reasons := map[string]bool{}
	for _, text := range s.errorTexts(m) {
		_, reason, _ := splitError(text)
		reasons[reason] = true
	}
	if len(reasons) == 0 {
		return "An error."
	}
	return "An error. Reasons include " + codes(names(reasons)) + "."
}

// problemSchema describes the body of an HTTP error in OpenAPI. The reasons are not a closed enum,
// because generated clients would fail to decode a reason that a newer server has added.
func (s *site) problemSchema() object {
	var list markdown
	var reasons []string
	list.line("Identifies the error. Newer servers can add reasons. Names in braces are keys of `params`.\n")
	for _, e := range s.errors {
		reasons = append(reasons, e.Reason)
		list.line("- `%s` (%s): %s", e.Reason, e.Code, prose(e.Msg))
	}
	text := object{"type": "string"}
	return described(record(object{
		"type":     describedScalar(protoreflect.StringKind, "`kith:` followed by the code."),
		"title":    describedScalar(protoreflect.StringKind, "The name of the HTTP status."),
		"status":   describedScalar(protoreflect.Int32Kind, "The HTTP status."),
		"limit":    describedScalar(protoreflect.Int32Kind, "The limit that was exceeded."),
		"instance": describedScalar(protoreflect.StringKind, "Identifies this response in the server's log."),
		"code":     object{"type": "string", "enum": names(s.errorsByCode()), "description": "The general class of the error."},
		"reason":   object{"type": "string", "x-extensible-enum": reasons, "description": list.String()},
		"params":   object{"type": "object", "additionalProperties": text, "description": "The values in the message, by name."},
		"detail":   object{"type": "string", "description": "An English message, which may change between versions."},
	}, "type", "title", "status", "detail", "code", "reason"), "An error, as defined by RFC 9457.")
}
