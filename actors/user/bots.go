package user

import (
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// BotsEnabled is set if the tenant allows bots.
var BotsEnabled = policy.NewBool("bots", false, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": true, "dev": true, "bench": true},
	About: "turns on bots and the Bot API, and reserves usernames that end in \"bot\". A bot's developer receives the messages that " +
		"the bot can see, including those of minors, so your privacy policy must allow this."})

// Only the bots feature writes to these tables.
var (
	Bots           = entity.OneRow[pb.Bot]()           // on a bot's entity
	BotGenerations = entity.OneRow[pb.BotGeneration]() // on a username's entity
)

// RequireBot returns this entity's bot. It returns ErrBotNotFound if there is none, if the bot is suspended,
// or if the tenant has turned bots off.
func RequireBot(v entity.Viewer) (*pb.Bot, error) {
	bot, ok := Bots.Get(v)
	if !ok || !BotsEnabled.Of(v) || IsSuspended(v) {
		return nil, ErrBotNotFound
	}
	return bot, nil
}

// RequireBotOwner returns this entity's bot, even if it is suspended. It returns ErrBotNotFound unless the
// caller is the bot's owner or the tenant.
func RequireBotOwner(v entity.Viewer) (*pb.Bot, error) {
	bot, ok := Bots.Get(v)
	isOwner := bot.GetOwnerId() != "" && bot.OwnerId == v.Caller().User
	if !ok || !isOwner && !v.Caller().IsTenant() {
		return nil, ErrBotNotFound
	}
	return bot, nil
}

// NextBotID returns the user ID for a new bot. It runs on the username's entity. A bot never inherits the ID
// of a deleted one, so it does not inherit its buttons or consents either.
func NextBotID(v entity.Viewer, username string) string {
	id := entity.BotPrefix + strings.ToLower(username)
	if earlier, ok := BotGenerations.Get(v); ok {
		return fmt.Sprint(id, "~", earlier.Count+1)
	}
	return id
}

// queryNonceBits is the number of low bits that distinguish the queries of one user in one millisecond.
const queryNonceBits = 20

// NewBotQuery returns the ID of a query from the caller to a bot. The ID contains the caller and the time in
// encrypted form, so routing the answer needs no state. nonce distinguishes simultaneous queries.
func NewBotQuery(v entity.Viewer, kind pb.BotUpdate_Kind, bot uint64, nonce string) string {
	timeAndNonce := uint64(v.Now().UnixMilli())<<queryNonceBits | uint64(crc32.ChecksumIEEE([]byte(nonce)))%(1<<queryNonceBits)
	return entity.SealID(v, queryPurpose(kind, bot), v.Caller().Number, timeAndNonce)
}

// ParseBotQuery returns the number of the user who sent a query to the calling bot. It returns
// ErrBotQueryExpired if id is older than ttl or is not from NewBotQuery for that bot and kind.
func ParseBotQuery(v entity.Viewer, kind pb.BotUpdate_Kind, id string, ttl time.Duration) (uint64, error) {
	sender, timeAndNonce := entity.UnsealID(v, queryPurpose(kind, v.Caller().Number), id)
	if sender == 0 || v.Now().Sub(time.UnixMilli(int64(timeAndNonce>>queryNonceBits))).Abs() > ttl {
		return 0, ErrBotQueryExpired
	}
	return sender, nil
}

func queryPurpose(kind pb.BotUpdate_Kind, bot uint64) string {
	return fmt.Sprintf("bot query %d %d", kind, bot)
}
