package feature

import (
	"kith/actors/entity"
	"kith/actors/feature/accounts"
	"kith/actors/feature/ages"
	"kith/actors/feature/backend"
	"kith/actors/feature/channels"
	"kith/actors/feature/consents"
	"kith/actors/feature/contacts"
	"kith/actors/feature/devices"
	"kith/actors/feature/dialogs"
	"kith/actors/feature/directs"
	"kith/actors/feature/friends"
	"kith/actors/feature/groups"
	"kith/actors/feature/guardians"
	"kith/actors/feature/marks"
	"kith/actors/feature/messages"
	"kith/actors/feature/modes"
	"kith/actors/feature/pages"
	"kith/actors/feature/people"
	"kith/actors/feature/pins"
	"kith/actors/feature/polls"
	"kith/actors/feature/presence"
	"kith/actors/feature/privacy"
	"kith/actors/feature/profiles"
	"kith/actors/feature/reactions"
	"kith/actors/feature/receipts"
	"kith/actors/feature/signin"
	"kith/actors/feature/terms"
	"kith/actors/feature/timers"
	"kith/actors/feature/typing"
	"kith/actors/feature/webhooks"
)

// All lists the features of the server. Hooks run in this order.
var All = []entity.Feature{
	webhooks.Feature,
	devices.Feature,
	signin.Feature,
	backend.Feature,
	ages.Feature,
	consents.Feature,
	terms.Feature,
	guardians.Feature,
	dialogs.Feature,
	directs.Feature,
	groups.Feature,
	channels.Feature,
	pages.Feature,
	messages.Feature,
	pins.Feature,
	polls.Feature,
	reactions.Feature,
	receipts.Feature,
	presence.Feature,
	profiles.Feature,
	marks.Feature,
	privacy.Feature,
	contacts.Feature,
	people.Feature,
	friends.Feature,
	typing.Feature,
	timers.Feature,
	modes.Feature,
	accounts.Feature,
}
