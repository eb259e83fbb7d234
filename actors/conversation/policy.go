package conversation

import (
	"errors"
	"fmt"

	"kith.example/actors/policy"
)

// Message limits.
var (
	maxTextBytes = policy.NewInt("max_text_bytes", 0, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 32 << 10,
		Profiles: map[string]int{"easemob": 5 << 10},
		About: "limits the length of a text message in UTF-8 bytes. If it is 0, only max_text_utf16 applies. The easemob profile " +
			"matches Easemob's 5 KiB."})
	maxTextUTF16 = policy.NewInt("max_text_utf16", 4096, policy.Setting[int]{Unit: "UTF-16 units", Min: 0, Max: 16 << 10,
		Profiles: map[string]int{"easemob": 0},
		About: "limits the length of a text message in UTF-16 code units. If it is 0, only max_text_bytes applies. The default " +
			"matches Telegram.",
		Check: checkTextLimit})
	maxCaptionUTF16 = policy.NewInt("max_caption_utf16", 1024, policy.Setting[int]{Unit: "UTF-16 units", Min: 0, Max: 16 << 10,
		About: "limits the length of an image, video or file caption. The default matches Telegram."})
	maxPostUTF16 = policy.NewInt("max_post_utf16", 5000, policy.Setting[int]{Unit: "UTF-16 units", Min: 1, Max: 8000,
		About: "limits the length of a post's text. At the default, a post in any script fits within max_content_bytes along with 9" +
			" images."})
	maxEntities = policy.NewInt("max_entities", 100, policy.Setting[int]{Unit: "entities", Min: 0, Max: 1000,
		About: "limits the number of entities in a text, such as links and bold spans. The default matches Telegram."})
	maxMentions = policy.NewInt("max_mentions", 50, policy.Setting[int]{Unit: "entities", Min: 0, Max: 1000,
		About: "limits the number of mentions in a text. The default matches Telegram, which sends no notifications above that " +
			"number."})
	// Max is 32 KiB so that the JSON encoding fits in a 64 KiB frame.
	maxContentBytes = policy.NewInt("max_content_bytes", 24<<10, policy.Setting[int]{Unit: "bytes", Min: 1 << 10, Max: 32 << 10,
		About: "limits the protobuf size of a message of any type. The default fits the longest text with 100 entities, and keeps " +
			"its JSON encoding below the 64 KiB request limit."})
	HistoryPage = policy.NewInt("history_page", 100, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
		About: "limits the number of messages in one page of history."})
)

// Conversation limits.
var (
	maxNameChars = policy.NewInt("max_name_chars", 128, policy.Setting[int]{Unit: "code points", Min: 1, Max: 255,
		About: "limits the length of a group or channel name. The default matches Telegram and Easemob."})
	maxAnnouncementChars = policy.NewInt("max_announcement_chars", 512, policy.Setting[int]{Unit: "code points", Min: 0, Max: 4096,
		About: "limits the length of a group's announcement or a channel's description. The default matches Easemob."})
	MaxInvites = policy.NewInt("max_invites", 100, policy.Setting[int]{Unit: "people", Min: 1, Max: 100,
		About: "limits the number of users that one call can invite. Each invitation costs four rows and a tell, and users rarely " +
			"select more by hand."})
	MaxAcquainted = policy.NewInt("max_acquainted", 500, policy.Setting[int]{Unit: "members", Min: 0, Max: 5000,
		About: "is the size of the largest group whose members count as acquainted for privacy rules. Members of larger groups are " +
			"unlikely to know each other."})
	// Max is 500 because each Step in a small conversation enumerates all members.
	largeAbove = policy.NewInt("large_above", 500, policy.Setting[int]{Unit: "members", Min: 2, Max: 500,
		About: "is the member count above which a conversation becomes large: events are sent only to subscribed clients, and joins" +
			" are not logged. Listing 500 recipients takes about 10 µs, and each one receives a push."})
	smallBelow = policy.NewInt("small_below", 400, policy.Setting[int]{Unit: "members", Min: 1, Max: 499,
		About: "is the member count below which a large conversation becomes small again. Keep it well below large_above, so that " +
			"one member joining and leaving does not switch modes each time.",
		Check: checkSmallBelow})
)

func checkTextLimit(p *policy.Policy, units int) error {
	if units == 0 && maxTextBytes.Of(p) == 0 {
		return errors.New("max_text_bytes and max_text_utf16 are both 0; at least one of them must limit texts")
	}
	return nil
}

func checkSmallBelow(p *policy.Policy, members int) error {
	if large := largeAbove.Of(p); members >= large {
		return fmt.Errorf("small_below is %d; it must be less than large_above (%d)", members, large)
	}
	return nil
}

// BackendReadsMessages is set if the tenant's backend may export messages and download their files.
var BackendReadsMessages = policy.NewBool("backend_reads_messages", false, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": true},
	About: "lets a server key with the read scope export the messages of all chats and download their files, without an entry in " +
		"the members' security logs. Easemob's history files need it."})
