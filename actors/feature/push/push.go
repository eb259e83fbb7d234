// Package push decides who is notified of what, on which devices and in which words. gateway/push
// sends the notifications.
//
// tokens.go keeps the addresses of devices, and settings.go what people have chosen.
package push

import (
	"time"

	"kith/actors/entity"
)

// Feature is push notifications.
var Feature = entity.Feature{Name: "push", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(setSettings),
	entity.Command(setForeground),
	entity.Command(setEverything),
	entity.Query(getEverything),

	entity.Command(register),
	entity.Command(unregister),
	entity.Command(hold),
	entity.Command(lose),
	entity.After(signedOut),
	entity.After(forgotten),
	entity.After(withdrawn),
}}

const day = 24 * time.Hour

var purpose = entity.NewPurpose("push", 1, "to send notifications to your devices, through the service of their maker")

// This key is used by the tables of tokens.
var _ = entity.NewSpan("push_token_life", 270*day, entity.Setting[time.Duration]{Least: 30 * day, Most: 270 * day,
	About: "is how long the push token of a device is kept after it was last registered. 270 d, after which FCM ends it, too."})
