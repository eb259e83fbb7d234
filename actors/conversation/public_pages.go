package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Anonymous visitors use the same Reader as signed-in users, but it shows them only posts that were
// published to the web.

var publicPages = policy.NewBool("public_pages", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false, "embedded": false},
	About: "gives each public tribe a web page at /t/ID that anyone, including search engines, can read without an account. It " +
		"shows only posts made public while this setting was on. With the built-in sign-in, it defaults to false unless sign_up is open. The easemob profile disables it because its clients would " +
		"not warn authors."})

// PublicPagesEnabled reports whether the tenant's public tribes have public web pages.
func PublicPagesEnabled(v entity.Viewer) bool { return publicPages.Of(v) }

// HasPublicPage reports whether the conversation is a tribe with a public web page.
func HasPublicPage(v entity.Viewer) bool {
	info := Of(v)
	return info.GetType() == pb.Conversation_TRIBE && OpenToStrangers(info) && info.DissolvedAt == 0 && info.Members > 0 && PublicPagesEnabled(v)
}

// CoverFor returns the tribe's cover image, or nil. Anonymous visitors see it only if they could see a
// public post by the user who set it.
func CoverFor(v entity.Viewer) *pb.Image {
	t, _ := Tribes.Get(v)
	if t.GetCover() != nil && v.Caller().IsAnonymous() {
		if by := Name(v, t.CoverBy); by == "" || !NewReader(v, v.Caller()).askAuthor(by, pb.Readers_PUBLIC).GetYes() {
			return nil
		}
	}
	return t.GetCover()
}

// IsOnPublicPage reports whether a post appears on its tribe's public web page. Forwarded posts never do,
// because the original author has not consented.
func IsOnPublicPage(v entity.Viewer, post *entity.Event) bool {
	row, _ := PostSettings.Get(v, pb.PostSettingsKey{Seq: post.Seq})
	sent, _ := post.Body.(*pb.MessageSent)
	return row.GetOnWeb() && sent.GetForwarded() == nil && HasPublicPage(v)
}
