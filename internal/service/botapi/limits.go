package botapi

import (
	"cmp"
	"net/netip"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

const (
	// chatBurst is how many messages, and how many edits, a bot can send to one chat at once.
	chatBurst = 20
	// minBotBurst lets a bot answer a full batch of updates at once.
	minBotBurst = 100
	// groupDraftInterval limits the drafts that a bot shows in a group or channel, where each goes to all members.
	groupDraftInterval = 200 * time.Millisecond
)

// limits holds the token buckets of all bots on this node.
type limits struct {
	failures     ratelimit.Buckets[netip.Prefix] // wrong tokens
	messages     ratelimit.Buckets[entity.Ref]   // by bot
	chatMessages ratelimit.Buckets[botChat]
	chatEdits    ratelimit.Buckets[botChat]
	groupDrafts  ratelimit.Buckets[botChat]
}

type botChat struct {
	bot          entity.Ref
	conversation uint64
}

func newLimits() limits {
	return limits{
		failures: ratelimit.NewBuckets[netip.Prefix](), messages: ratelimit.NewBuckets[entity.Ref](),
		chatMessages: ratelimit.NewBuckets[botChat](), chatEdits: ratelimit.NewBuckets[botChat](), groupDrafts: ratelimit.NewBuckets[botChat](),
	}
}

// takeRequest charges one request to the bot and its tenant.
func (r *request) takeRequest() error {
	if wait := r.Requests.Take(ratelimit.UserOf(r.bot.caller), r.bot.policy, r.Now()); wait > 0 {
		return tooManyRequests(wait)
	}
	deletes := r.x != nil && strings.HasPrefix(strings.ToLower(r.x.PathValue("method")), "delete")
	return rateError(r.Requests.TakeTenant(r.bot.caller.Tenant, deletes, r.Now()))
}

// takeMessage charges one message to the limits of the chat and of the bot, or to neither.
func (r *request) takeMessage(chat chatRef) error {
	rate, total := r.messageRates(chat)
	key := botChat{r.bot.caller.Ref(), cmp.Or(chat.group, chat.conversation)}
	now := r.Now()
	if wait := r.limits.chatMessages.Take(key, rate, now); wait > 0 {
		return tooManyRequests(wait)
	}
	wait := r.limits.messages.Take(key.bot, total, now)
	if wait > 0 {
		r.limits.chatMessages.Refund(key, rate)
	}
	return rateError(wait)
}

// chargeMessages charges n more messages, even beyond the limits. If it failed instead, each retry of a large
// album would use up the tokens that the next retry needs.
func (r *request) chargeMessages(chat chatRef, n int) {
	rate, total := r.messageRates(chat)
	r.limits.chatMessages.Charge(botChat{r.bot.caller.Ref(), cmp.Or(chat.group, chat.conversation)}, rate, n, r.Now())
	r.limits.messages.Charge(r.bot.caller.Ref(), total, n, r.Now())
}

func (r *request) messageRates(chat chatRef) (inChat, total ratelimit.Rate) {
	perChat := ratelimit.BotGroupMessagesPerMinute
	if chat.peer != nil {
		perChat = ratelimit.BotChatMessagesPerMinute
	}
	total = ratelimit.Per(ratelimit.BotMessagesPerSecond.Of(r.bot.policy), time.Second)
	total.Burst = max(total.Burst, minBotBurst)
	return chatRate(perChat.Of(r.bot.policy)), total
}

// takeEdit charges one edit. Edits have their own bucket, so that a progress bar cannot block a reply.
func (r *request) takeEdit(chat chatRef) error {
	rate := chatRate(ratelimit.BotChatMessagesPerMinute.Of(r.bot.policy))
	return rateError(r.limits.chatEdits.Take(botChat{r.bot.caller.Ref(), cmp.Or(chat.group, chat.conversation)}, rate, r.Now()))
}

// takeGroupDraft charges one draft, and reports whether it is within the limit.
func (r *request) takeGroupDraft(chat chatRef) bool {
	key := botChat{r.bot.caller.Ref(), cmp.Or(chat.group, chat.conversation)}
	return r.limits.groupDrafts.Take(key, ratelimit.Rate{Each: groupDraftInterval, Burst: chatBurst}, r.Now()) == 0
}

// takeLookup applies the rate limit of Profiles.Find to another way of learning that a username is taken.
func (s *Service) takeLookup(caller entity.Caller, username string) error {
	find := &entity.Call{Method: s.Registry.ByName("Profiles.Find"), Caller: caller, Req: &pb.FindNameRequest{Username: username}}
	if refused := s.Requests.TakeLookup(find, s.Tenants.Policy(caller.Tenant), s.Now); refused != nil {
		return refused
	}
	return nil
}

func chatRate(perMinute int) ratelimit.Rate {
	return ratelimit.Rate{Each: ratelimit.Per(perMinute, time.Minute).Each, Burst: chatBurst}
}

func rateError(wait time.Duration) error {
	if wait > 0 {
		return tooManyRequests(wait)
	}
	return nil
}
