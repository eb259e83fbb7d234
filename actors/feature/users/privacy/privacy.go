// Package privacy manages a user's privacy settings, which user.May enforces. rules.go changes
// rules and exceptions, blocks.go blocks users, and explain.go reports the effective rules for one
// viewer.
package privacy

import (
	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// Feature registers the Privacy service.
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
}}

var (
	maxExceptions = policy.NewInt("max_privacy_exceptions", 1000, policy.Setting[int]{Unit: "people", Min: 0, Max: 10000,
		About: "limits the number of per-user exceptions in each privacy setting."})
	maxExcepted = policy.NewInt("max_privacy_changes", 100, policy.Setting[int]{Unit: "people", Min: 1, Max: 200,
		About: "limits the number of users in one Privacy.SetException call."})
	maxBlocked = policy.NewInt("max_blocked", 1000, policy.Setting[int]{Unit: "people", Min: 1, Max: 10000,
		Profiles: map[string]int{"easemob": 500},
		About:    "limits the size of a user's block list, and how many users they can unblock per day. The default matches Tencent."})
)
