// Package privacy manages a user's privacy settings, which user.May enforces. rules.go changes
// rules and exceptions, blocks.go blocks users, and explain.go reports the effective rules for one
// viewer.
package privacy

import (
	"kith/actors/entity"
	"kith/actors/policy"
)

// Feature is privacy.
var Feature = entity.Feature{Name: "privacy", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(set),
	entity.Command(setException),
	entity.Query(listExceptions),
	entity.Before(beforeForgetRelation),
	entity.Query(explain),

	entity.Command(block),
	entity.Command(unblock),
	entity.Query(listBlocked),
}, SimHints: entity.SimHints{
	Values: map[string][]string{"as": {"AUDIENCE_UNSPECIFIED"}}, // It excludes user_id.
}}

var (
	maxExceptions = policy.NewInt("max_privacy_exceptions", 1000, policy.Setting[int]{Unit: "people", Min: 0, Max: 10000,
		About: "bounds the people for whom a person can make an exception, for each act. 1,000, as for blocked people."})
	maxExcepted = policy.NewInt("max_privacy_changes", 100, policy.Setting[int]{Unit: "people", Min: 1, Max: 200,
		About: "bounds the people whom one call can except. 100, the usual size of a page."})
	maxBlocked = policy.NewInt("max_blocked", 1000, policy.Setting[int]{Unit: "people", Min: 1, Max: 10000,
		Profiles: map[string]int{"easemob": 500},
		About:    "bounds the people whom one person can block, and can unblock in a day. 1,000, as at Tencent; 500 for easemob."})
)
