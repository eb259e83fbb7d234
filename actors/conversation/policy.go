package conversation

import (
	"errors"
	"fmt"

	"kith/actors/policy"
)

// Limits of a message.
var (
	maxTextBytes = policy.NewInt("max_text_bytes", 0, policy.Setting[int]{Unit: "bytes", Min: 0, Max: 32 << 10,
		Profiles: map[string]int{"easemob": 5 << 10},
		About:    "bounds a text in bytes of UTF-8; 0: only max_text_utf16 applies. easemob: 5 KiB, as in Easemob."})
	maxTextUTF16 = policy.NewInt("max_text_utf16", 4096, policy.Setting[int]{Unit: "UTF-16 units", Min: 0, Max: 16 << 10,
		Profiles: map[string]int{"easemob": 0},
		About:    "bounds a text in UTF-16 units, which clients use; 0: only max_text_bytes applies. 4,096: as in Telegram.",
		Check:    checkTextLimit})
	maxCaptionUTF16 = policy.NewInt("max_caption_utf16", 1024, policy.Setting[int]{Unit: "UTF-16 units", Min: 0, Max: 16 << 10,
		About: "bounds the caption of an image, a video or a file. 1,024: as in Telegram."})
	maxPostUTF16 = policy.NewInt("max_post_utf16", 5000, policy.Setting[int]{Unit: "UTF-16 units", Min: 1, Max: 8000,
		About: "bounds the text of a post. 5,000: in any script it fits into max_content_bytes, with nine images."})
	maxEntities = policy.NewInt("max_entities", 100, policy.Setting[int]{Unit: "entities", Min: 0, Max: 1000,
		About: "bounds the entities of a text, such as links and bold parts. 100: as in Telegram."})
	maxMentions = policy.NewInt("max_mentions", 50, policy.Setting[int]{Unit: "entities", Min: 0, Max: 1000,
		About: "bounds the mentions in a text. 50: as in Telegram, which notifies nobody if there are more."})
	// Most is 32 KiB because as JSON that is less than the 64 KiB of a frame.
	maxContentBytes = policy.NewInt("max_content_bytes", 24<<10, policy.Setting[int]{Unit: "bytes", Min: 1 << 10, Max: 32 << 10,
		About: "bounds a message of any type, as protobuf. 24 KiB: enough for the longest text with 100 entities, and its JSON " +
			"is less than 64 KiB, the most that a client may send."})
	HistoryPage = policy.NewInt("history_page", 100, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1000,
		About: "bounds the messages in one page of history."})
)

// Limits of a conversation.
var (
	maxNameChars = policy.NewInt("max_name_chars", 128, policy.Setting[int]{Unit: "code points", Min: 1, Max: 255,
		About: "bounds the name of a group or a channel. 128: as in Telegram and Easemob."})
	maxAnnouncementChars = policy.NewInt("max_announcement_chars", 512, policy.Setting[int]{Unit: "code points", Min: 0, Max: 4096,
		About: "bounds the announcement of a group and the description of a channel. 512: as in Easemob."})
	MaxInvites = policy.NewInt("max_invites", 100, policy.Setting[int]{Unit: "people", Min: 1, Max: 100,
		About: "bounds the people whom one call can invite. 100: each takes four rows and a tell, " +
			"and nobody selects more by hand."})
	MaxAcquainted = policy.NewInt("max_acquainted", 500, policy.Setting[int]{Unit: "members", Min: 0, Max: 5000,
		About: "bounds the members of a group whose members count as acquainted, so that they may see more of each other. 500: in larger ones, people do not know each other."})
	// Most is 500 because a Step lists each member of a small conversation.
	largeAbove = policy.NewInt("large_above", 500, policy.Setting[int]{Unit: "members", Min: 2, Max: 500,
		About: "is the number of members above which a conversation is large: its events are only sent to subscribers, and joins are counted " +
			"but not logged. 500: listing so many receivers takes about 10 µs, and each gets a push."})
	smallBelow = policy.NewInt("small_below", 400, policy.Setting[int]{Unit: "members", Min: 1, Max: 499,
		About: "is the number of members below which a large conversation is small again. 400: clearly less than large_above, " +
			"so that a single member who joins and leaves does not switch it each time.",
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
