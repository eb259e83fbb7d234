package botapi

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/botapi/parsemode"
)

const (
	// maxSourceBytes limits a text including its markup, as in Telegram.
	maxSourceBytes = 32 << 10
	// maxLinkBytes limits a link's URL. Nested links can each take the whole text as their URL.
	maxLinkBytes = 4 << 10
	// maxUsernameMentions limits how many @usernames in a text notify their users. Each needs a lookup.
	maxUsernameMentions = 5
	// userLink, followed by a user's ID, is the URL of a link that mentions the user.
	userLink = "tg://user?id="
)

// nativeEntityTypes maps Telegram's entity types to Kith's. The others are detected, or have no equivalent.
var nativeEntityTypes = map[string]string{
	"bold": "bold", "italic": "italic", "underline": "underline", "strikethrough": "strike", "spoiler": "spoiler",
	"code": "code", "pre": "pre", "blockquote": "quote", "text_link": "link", "text_mention": "mention",
}

// telegramEntityTypes is the inverse of nativeEntityTypes.
var telegramEntityTypes = func() map[string]string {
	inverse := map[string]string{}
	for telegram, native := range nativeEntityTypes {
		inverse[native] = telegram
	}
	return inverse
}()

var parsers = map[string]func(string) (string, []parsemode.Entity, error){
	"html": parsemode.HTML, "markdownv2": parsemode.MarkdownV2, "markdown": parsemode.Markdown,
}

// formatText converts a bot's text or caption, which may be empty. As in Telegram, parseMode takes
// precedence over given, and an invalid link or mention becomes plain text.
func (r *request) formatText(source, parseMode string, given []MessageEntity) (*pb.Text, error) {
	text, entities, err := parseText(source, parseMode, given)
	if err != nil {
		return nil, err
	}
	if entities, err = r.resolveLinks(entities); err != nil {
		return nil, err
	}
	out := &pb.Text{}
	out.Text, entities = parsemode.Normalize(text, append(entities, r.usernameMentions(text, entities)...))
	for _, e := range entities {
		out.Entities = append(out.Entities, &pb.TextEntity{Type: nativeEntityTypes[e.Type], Offset: uint32(e.Offset), Length: uint32(e.Length), Value: e.Value})
	}
	return out, nil
}

// parseText returns a text without its markup, and at most parsemode.MaxEntities entities.
func parseText(source, parseMode string, given []MessageEntity) (text string, entities []parsemode.Entity, err error) {
	switch mode := strings.ToLower(parseMode); {
	case len(source) > maxSourceBytes:
		return "", nil, badRequest("text is too long")
	case mode == "" || mode == "none":
		text = source
		entities, err = givenEntities(source, given)
	case parsers[mode] == nil:
		return "", nil, badRequest("unsupported parse_mode")
	default:
		text, entities, err = parsers[mode](source)
	}
	if err != nil {
		return "", nil, badRequest("can't parse entities: %v", err)
	}
	return text, entities[:min(len(entities), parsemode.MaxEntities)], nil
}

// givenEntities converts the entities parameter to the form that the parsers return.
func givenEntities(text string, given []MessageEntity) (entities []parsemode.Entity, err error) {
	length := conversation.UTF16Units(text)
	for _, g := range given {
		e := parsemode.Entity{Type: strings.TrimPrefix(g.Type, "expandable_"), Offset: g.Offset, Length: g.Length}
		switch {
		case nativeEntityTypes[e.Type] == "":
			continue
		case e.Offset < 0 || e.Length < 0 || e.End() > length:
			return nil, parsemode.SyntaxError("Entity at UTF-16 offset " + strconv.Itoa(e.Offset) + " is outside of the text")
		case e.Type == "text_mention":
			e.Type = "text_link"
			e.Value = userLink + strconv.FormatInt(cmp.Or(g.User, &User{}).ID, 10)
		case e.Type == "text_link":
			e.Value = g.URL
		case e.Type == "pre":
			e.Value = g.Language
		}
		entities = append(entities, e)
	}
	return entities, nil
}

// resolveLinks turns links to users into mentions with a native user ID, and removes invalid links.
func (r *request) resolveLinks(entities []parsemode.Entity) (resolved []parsemode.Entity, err error) {
	userIDs, err := r.linkedUserIDs(entities)
	for _, e := range entities {
		if number := linkedUser(e); userIDs[number] != "" {
			e.Type = "text_mention"
			e.Value = userIDs[number]
		} else if e.Type == "text_link" {
			e.Value = normalizeURL(e.Value)
			if e.Value == "" {
				continue
			}
		}
		resolved = append(resolved, e)
	}
	return resolved, err
}

// linkedUserIDs returns the native IDs of the users that entities link to, by number.
func (r *request) linkedUserIDs(entities []parsemode.Entity) (map[uint64]string, error) {
	var numbers []uint64
	for _, e := range entities {
		if number := linkedUser(e); number != 0 {
			numbers = append(numbers, number)
		}
	}
	if len(numbers) == 0 {
		return nil, nil
	}
	batch, err := call[*pb.BotReadBatchResponse](r, &pb.BotReadBatchRequest{Users: numbers})
	ids := map[uint64]string{}
	for _, u := range batch.GetUsers() {
		ids[u.Number] = u.UserId
	}
	return ids, err
}

// linkedUser returns the number of the user that e links to, or 0.
func linkedUser(e parsemode.Entity) uint64 {
	if id, ok := strings.CutPrefix(e.Value, userLink); ok && e.Type == "text_link" {
		if number, err := strconv.ParseUint(id, 10, entity.NumberBits); err == nil {
			return number
		}
	}
	return 0
}

// normalizeURL adds "http://" to a URL that starts with its host. It returns "" for a URL that clients do
// not open.
func normalizeURL(link string) string {
	link = strings.TrimSpace(link)
	if len(link) > maxLinkBytes {
		return ""
	}
	if conversation.ValidateURL("url", link) == nil {
		return link
	}
	if u, err := url.Parse(link); err == nil && (u.Scheme == "mailto" || u.Scheme == "tel") && u.Opaque != "" {
		return link
	}
	if u, err := url.Parse("http://" + link); err == nil && strings.Contains(u.Hostname(), ".") {
		return "http://" + link
	}
	return ""
}

// usernameMentions returns mentions for the first @usernames in a text, so that their users are notified.
// A failed lookup only leaves the username as plain text.
func (r *request) usernameMentions(text string, marked []parsemode.Entity) (mentions []parsemode.Entity) {
	if !strings.Contains(text, "@") {
		return nil
	}
	usernames := slices.DeleteFunc(parsemode.Detect(text, marked), func(e parsemode.Entity) bool { return e.Type != "mention" })
	for _, e := range usernames[:min(len(usernames), maxUsernameMentions)] {
		req := &pb.FindNameRequest{Username: e.Value[1:]}
		if r.takeLookup(r.bot.caller, req.Username) != nil {
			break
		}
		if found, err := call[*pb.FindNameResponse](r, req); err == nil && found.UserId != "" {
			e.Type = "text_mention"
			e.Value = found.UserId
			mentions = append(mentions, e)
		}
	}
	return mentions
}

// entities renders the entities of a native text, and adds those that Telegram detects.
func (v *view) entities(text string, native []*pb.TextEntity) (out []MessageEntity) {
	var all []parsemode.Entity
	for _, n := range native {
		e := parsemode.Entity{Type: telegramEntityTypes[n.Type], Offset: int(n.Offset), Length: int(n.Length), Value: n.Value}
		if e.Type != "" && (e.Type != "text_mention" || v.isTextMention(text, e)) {
			all = append(all, e)
		}
	}
	// Detected entities go first in a tie, because libraries look for a command in the first entity.
	all = append(parsemode.Detect(text, all), all...)
	slices.SortStableFunc(all, parsemode.Compare)
	for _, e := range all {
		rendered := MessageEntity{Type: e.Type, Offset: e.Offset, Length: e.Length}
		switch e.Type {
		case "text_link":
			rendered.URL = e.Value
		case "text_mention":
			rendered.User = v.userByID(e.Value)
		case "pre":
			rendered.Language = e.Value
		}
		out = append(out, rendered)
	}
	return out
}

// isTextMention reports whether a native mention names a known user by anything but their @username, which
// is detected instead.
func (v *view) isTextMention(text string, e parsemode.Entity) bool {
	u := v.userByID(e.Value)
	return u != nil && !strings.EqualFold(sliceUTF16(text, e.Offset, e.Length), "@"+u.Username)
}
