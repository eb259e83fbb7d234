package easemob

import (
	"cmp"
	"slices"
	"strings"

	"kith.example/actors/pb"
)

const (
	// neverExpires is the expiry time of a permanent mute in responses.
	neverExpires = -1
	// maxMuteMillis is 100 years. A longer mute is permanent.
	maxMuteMillis = 100 * 365 * 24 * 3600 * 1000
)

var errOwnerProtected = forbiddenOp("forbidden operation on group owner!")

// A chatMute is an item of a chat's mute list.
type chatMute struct {
	User   string `json:"user"`
	Expire int64  `json:"expire"` // Unix milliseconds, or neverExpires
}

func listMembers(r *request, c chat) (any, error) {
	if r.query("version") == "v3" { // The Java SDK uses this undocumented form, which returns plain usernames.
		return pageByCursor(r, c.members)
	}
	users, err := c.memberPage(numberedPage(r))
	return listResponse(affiliations(c, users)), err
}

func affiliations(c chat, users []string) []object {
	items := make([]object, len(users))
	for i, user := range users {
		role := "member"
		if user == c.info().Owner {
			role = "owner"
		}
		items[i] = object{role: user}
	}
	return items
}

func listAdmins(_ *request, c chat) (any, error) {
	admins, err := c.admins()
	return listResponse(admins), err
}

func addAdmin(r *request, c chat) (any, error) {
	var body struct {
		NewAdmin text `json:"newadmin"`
	}
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	user := userID(body.NewAdmin)
	switch user {
	case "":
		return nil, illegalArgument("newadmin must be provided")
	case c.info().Owner:
		return nil, errOwnerProtected
	}
	return &response{Data: object{"result": "success", "newadmin": user}}, c.setRole(user, pb.Role_ADMIN)
}

func removeAdmin(r *request, c chat) (any, error) {
	user := userID(r.path("user"))
	if admins, err := c.admins(); !slices.Contains(admins, user) {
		return nil, cmp.Or(err, forbiddenOp("user:%s is not admin of group:%s", user, c.info().ID))
	}
	return &response{Data: object{"result": "success", "oldadmin": user}}, c.setRole(user, pb.Role_MEMBER)
}

func listBans(_ *request, c chat) (any, error) {
	users, err := c.bans()
	return listResponse(users), err
}

func banMembers(r *request, c chat) (any, error) { return memberAction(r, c, "add_blocks", c.ban) }

func unbanMembers(r *request, c chat) (any, error) {
	return memberAction(r, c, "remove_blocks", c.unban)
}

func listMutes(_ *request, c chat) (any, error) {
	mutes, err := c.mutes()
	return listResponse(mutes), err
}

func muteMembers(r *request, c chat) (any, error) {
	var body struct {
		Millis number `json:"mute_duration"`
	}
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	var until int64
	switch {
	case body.Millis == 0:
		return nil, illegalArgument("mute_duration must be a positive number of milliseconds, or -1")
	case body.Millis > 0 && body.Millis <= maxMuteMillis:
		until = r.Now().UnixMilli() + int64(body.Millis)
	}
	results, err := forEachMember(r, c, func(user string) error { return c.mute(user, until) })
	for _, result := range results {
		if result["result"] == true {
			result["expire"] = cmp.Or(until, neverExpires)
		}
	}
	return &response{Data: results}, err
}

func unmuteMembers(r *request, c chat) (any, error) {
	results, err := forEachMember(r, c, c.unmute)
	return &response{Data: results}, err
}

// memberAction responds with the results of forEachMember: an object if the path names one user, and an array
// otherwise.
func memberAction(r *request, c chat, action string, apply func(user string) error) (any, error) {
	results, err := forEachMember(r, c, apply)
	if err != nil {
		return nil, err
	}
	for _, result := range results {
		c.info().withID(result)["action"] = action
	}
	if named := r.path("user"); named != "" && !strings.Contains(named, ",") {
		return &response{Data: results[0]}, nil
	}
	return &response{Data: results}, nil
}

// forEachMember calls apply for each user in the request, and returns their results. It fails if the owner is
// among them, if all of them are rejected, or if an error is temporary.
func forEachMember(r *request, c chat, apply func(user string) error) ([]object, error) {
	users, err := requestedMembers(r)
	if err != nil {
		return nil, err
	}
	if slices.Contains(users, c.info().Owner) {
		return nil, errOwnerProtected
	}
	var results []object
	var rejections []error
	for _, user := range users {
		err := memberError(apply(user), user)
		result := object{"user": user, "result": err == nil}
		if err != nil {
			if status := problemOf(err).Status; status == 429 || status >= 500 {
				return nil, err
			}
			result["reason"] = err.Error()
			rejections = append(rejections, err)
		}
		results = append(results, result)
	}
	if len(rejections) == len(users) {
		return nil, rejections[0]
	}
	return results, nil
}

// requestedMembers returns the users in the path's comma-separated list, or else in the body.
func requestedMembers(r *request) ([]string, error) {
	users := distinctUserIDs(strings.Split(r.path("user"), ","))
	if len(users) == 0 {
		var body struct {
			Usernames list[text] `json:"usernames"`
		}
		if err := r.decode(&body); err != nil {
			return nil, err
		}
		users = distinctUserIDs(body.Usernames)
	}
	if len(users) == 0 || len(users) > maxMemberBatch {
		return nil, illegalArgument("usernames must contain 1 to %d users", maxMemberBatch)
	}
	return users, nil
}

// distinctUserIDs returns the native IDs for usernames, without empty ones and duplicates.
func distinctUserIDs[S ~string](usernames []S) (ids []string) {
	seen := map[string]bool{"": true}
	for _, name := range usernames {
		if id := userID(name); !seen[id] {
			seen[id] = true
			ids = append(ids, id)
		}
	}
	return ids
}

// memberError translates the native error for a user who is not a member.
func memberError(err error, user string) error {
	if reasonOf(err) == "group_member_not_found" {
		return forbiddenOp("users [%s] are not members of this group!", user)
	}
	return err
}
