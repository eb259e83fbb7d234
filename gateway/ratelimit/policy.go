package ratelimit

import (
	"errors"

	"kith.example/actors/policy"
)

// Policy keys for rate limits.
var (
	keyRequestsPerMinute = policy.NewInt("key_requests_per_minute", 6000, policy.Setting[int]{Unit: "requests", Min: 0, Max: 6_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About:    "limits the request rate of each server key, unless tenant_requests_per_minute is higher. Zero means no limit. The default of 100 per second matches Easemob."})
	RequestsPerMinute = policy.NewInt("requests_per_minute", 1200, policy.Setting[int]{Unit: "requests", Min: 0, Max: 10_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About: "limits each user's request rate. Commands, searches and other requests are counted separately. Zero means no limit. " +
			"An expensive request counts as several requests, as described in gateway/ratelimit."})
	RequestBurst = policy.NewInt("request_burst", 120, policy.Setting[int]{Unit: "requests", Min: 0, Max: 1_000_000,
		Profiles: map[string]int{"dev": 0, "bench": 0},
		About:    "is the number of requests that a user can send in a burst before the rate limit applies. The default lets a client load all its data at startup.",
		Check:    checkBurst})
	lookupsPerMinute = policy.NewInt("name_lookups_per_minute", 30, policy.Setting[int]{Unit: "requests", Min: 0, Max: 100_000,
		Profiles: map[string]int{"bench": 0},
		About: "limits how often a user can check whether a username exists, with bursts of up to three times this number. Zero means no limit. " +
			"The default allows search-as-you-type but slows down username enumeration."})
)

// Policy keys for the rate limits of the Bot API.
var (
	botRequestsPerMinute = policy.NewInt("bot_requests_per_minute", 12_000, policy.Setting[int]{Unit: "requests", Min: 0, Max: 6_000_000,
		Profiles: map[string]int{"bench": 0},
		About:    "limits the calls of the Bot API by all bots of one owner, with bursts of up to a tenth of this number. Zero means no limit."})
	BotMessagesPerSecond = policy.NewInt("bot_messages_per_second", 30, policy.Setting[int]{Unit: "messages", Min: 0, Max: 100_000,
		Profiles: map[string]int{"bench": 0},
		About:    "limits the messages that a bot sends to all chats together, after a burst of 100. Zero means no limit. The default matches Telegram."})
	BotChatMessagesPerMinute = policy.NewInt("bot_chat_messages_per_minute", 60, policy.Setting[int]{Unit: "messages", Min: 0, Max: 100_000,
		Profiles: map[string]int{"bench": 0},
		About: "limits the messages that a bot sends to one user, and separately its edits in any one chat, after a burst of 20. " +
			"Zero means no limit. The default matches Telegram."})
	BotGroupMessagesPerMinute = policy.NewInt("bot_group_messages_per_minute", 20, policy.Setting[int]{Unit: "messages", Min: 0, Max: 100_000,
		Profiles: map[string]int{"bench": 0},
		About:    "limits the messages that a bot sends to one group or channel, after a burst of 20. Zero means no limit. The default matches Telegram."})
)

func checkBurst(p *policy.Policy, burst int) error {
	if burst == 0 && RequestsPerMinute.Of(p) > 0 {
		return errors.New("request_burst is 0; it must be at least 1 when requests_per_minute is set")
	}
	return nil
}
