package sim

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
)

// Hints tell the simulation how to generate requests that succeed for one feature.
type Hints struct {
	// Values maps request field names to typical values: strings, numbers, booleans or enum value names.
	Values map[string][]string
	// TextEntity is the type of text entity that marks the feature's messages. If set, generated requests
	// refer only to such messages.
	TextEntity string
	// Sequence lists methods that random requests rarely combine. When the simulation brings many users
	// into one conversation, each calls these methods in order.
	Sequence []string
}

// hintsOf returns the hints for a feature in this run.
func (d *driver) hintsOf(feature string) Hints {
	own, custom := featureHints[feature], d.customHints[feature]
	if custom.Values != nil {
		own.Values = custom.Values
	}
	own.TextEntity = cmp.Or(custom.TextEntity, own.TextEntity)
	own.Sequence = slices.Concat(own.Sequence, custom.Sequence)
	return own
}

// featureHints has the hints of Kith's own features, by name.
var featureHints = map[string]Hints{
	"accessories": {
		Values: map[string][]string{"fingerprint": {"0123456789abcdef", "fedcba9876543210"}},
	},
	"accounts": {
		Values: map[string][]string{"days": {"0", "730"}},
	},
	"ages": {
		Values: map[string][]string{
			"birth_date": {"1990-05-31", "2001-02-28", "2009-12-31", "2011-06-15", "2016-01-01"}, "country": {"DE", "US"},
			"reason": {"They are eleven"},
		},
	},
	"albums": {
		Values:     map[string][]string{"item_id": {"1", "1", "2"}, "cover_id": {"0", "1"}, "about": {"0"}},
		TextEntity: conversation.AlbumEntityType,
	},
	"assistants": {Values: map[string][]string{"assistant": {entity.AssistantPrefix + "ask"}}},
	"calls": {
		Values: map[string][]string{"call_id": {"0"}},
	},
	"catchup": {Values: map[string][]string{"from": {"0", "1"}, "since": {"0"}}},
	"channels": {
		Sequence: []string{"Channels.View", "Channels.View", "Channels.Views"},
		Values:   map[string][]string{"photo": {""}},
	},
	"consents": {
		Values: map[string][]string{"purpose": {"contacts"}, "version": {"1"}},
	},
	"contacts": {
		Values: map[string][]string{
			"first_name": {"Ann", "Mum"}, "last_name": {"", "Lee"},
			"phone_number": {"+15550000000", "+15550000001", "+15550000002", "+15550000003"},
		},
	},
	"directs": {Values: map[string][]string{"link": {""}}},
	"discovery": {Values: map[string][]string{
		"words": {"", "pad", "hikers"}, "tag": {"", "kayak"}, "tags": {"kayak"}, "district": {"", "851fb467fffffff"}, "cursor": {""},
	}},
	"folders": {Values: map[string][]string{"folder_id": {"1", "2"}, "chat_types": {"CONTACTS", "GROUPS"}}},
	"friends": {
		Values: map[string][]string{
			"rule":    {"AT_ONCE", "CONFIRM", "CONFIRM", "CONFIRM", "CONFIRM", "ANSWER", "REVIEW", "NEVER"},
			"answers": {"blue", " Blue"}, "answer": {"blue"}, "question": {"Which colour?"}, "text": {"", "hello"},
			"tags": {"family", "work"}, "image": {""},
		},
	},
	"groups": {
		Values: map[string][]string{
			"join_rule": {"OPEN", "OPEN", "OPEN", "INVITED", "BY_REQUEST"}, // Mostly open, so that simulated users can join.
			"link":      {""}, "role_id": {"1", "2"}, "give": {"1", "2"}, "take": {"1", "2"}, "link_id": {"1", "2"}, "key": {"a", "b"},
			"max_uses": {"0", "1"}, "slow_mode_seconds": {"0", "0", "1"}, "withheld": {"SEND_IMAGES", "REACT"}, "photo": {""},
			"encrypted": {"false"}, "add_directly": {"false"}, "max_members": {"0", "0", "50"}, "no_ban": {"false", "false", "true"},
			"external_id": {"booking:1", "booking:2"}, "custom_type": {"", "", "booking"},
		},
	},
	"guardians": {
		Values: map[string][]string{"purposes": {"contacts"}},
	},
	"live": {
		Values: map[string][]string{"seconds": {"60", "900"}, "near_m": {"0", "500"}},
	},
	"meetups": {
		Values: map[string][]string{
			"title": {"Picnic"}, "area": {"", "881fb46741fffff"}, "seats": {"1", "2", "3"}, "guests": {"0", "0", "1"}, "date": {"0", "1", "2"},
			"state": {"GOING", "GOING", "MAYBE"}, "code": {""}, "tribe_id": {"0"}, "recurrence": {"", "FREQ=DAILY;COUNT=2"},
		},
		TextEntity: "meetup",
	},
	"messages": {Values: map[string][]string{"reason": {""}, "auto_delete_seconds": {"0"}, "through": {"0", "0", "3", "8"}}},
	"nearby": {
		Values: map[string][]string{"cell": {"881fb4675bfffff", "8808ed351bfffff"}, "minutes": {"0", "5"}, "max_km": {"0", "5"}, "genders": {"woman"}},
	},
	"people": {
		Values: map[string][]string{"as": {"AUDIENCE_UNSPECIFIED"}}, // "as" and user_id are mutually exclusive.
	},
	"polls": {
		Values:     map[string][]string{"question": {"where?"}, "options": {"1", "2"}, "option": {"1", "2"}, "auto_delete_seconds": {"0"}},
		TextEntity: conversation.PollEntityType,
		Sequence:   []string{"Polls.Create", "Polls.Vote"},
	},
	"privacy": {
		Values: map[string][]string{"as": {"AUDIENCE_UNSPECIFIED"}}, // "as" and user_id are mutually exclusive.
	},
	"profiles": {
		Values: map[string][]string{"username": {"garden_ann", "Garden_Ann", "bobby", "dan_the_man"}, "phone_number": {""}, "key": {"role", "rating"}},
	},
	"reactions": {
		Values: map[string][]string{"emoji": {"👍", conversation.Like, "🎉"}},
	},
	"reports": {Values: map[string][]string{"link": {""}, "item_id": {"0", "0", "0", "1"}}},
	"rooms": {
		Values: map[string][]string{
			"name": {"lobby", "stage"}, "key": {"topic", "stream"}, "seats": {"0", "2", "50"}, "priority": {"PRIORITY_UNSPECIFIED", "LOW"},
			"until": {"0"},
		},
	},
	"search": {Values: map[string][]string{"words": {"a", "town", "sqare"}, "from": {""}, "kind": {"KIND_UNSPECIFIED"}}},
	"terms": {
		Values: map[string][]string{"version": {"1"}},
	},
	"tribes": {Values: map[string][]string{
		"name": {"Paddlers", "Hikers"}, "visibility": {"PUBLIC", "LISTED"}, "join_rule": {"OPEN"}, "tags": {"kayak"},
		"cover": {""}, "home": {"", "861fb4667ffffff"}, "link": {""},
	}},
	"vault": {Values: map[string][]string{"name": {"link", "backup"}, "version": {"0"}, "ref": {""}}},
}
