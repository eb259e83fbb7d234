package user

import (
	"math"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// ratingDecay is the time over which a message's weight decays to 1/e. It matches Telegram.
	ratingDecay = 28 * 24 * time.Hour
	// RatingHorizon is the age beyond which messages are ignored. Their weight would be under 2%.
	RatingHorizon = 4 * ratingDecay
)

// FrequentSettings stores the switch for suggestions of frequent chats and inline bots. The search feature
// writes to it.
var FrequentSettings = entity.OneRow[pb.FrequentSetting]()

// RatingWeight returns how much a message of this age adds to the rating of a chat or an inline bot.
func RatingWeight(age time.Duration) float64 {
	if age > RatingHorizon {
		return 0
	}
	return math.Exp(-max(age, 0).Hours() / ratingDecay.Hours())
}
