package easemob

import (
	"cmp"
	"regexp"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// These limits match Easemob's.
const (
	maxRegistrations = 60 // per request
	maxUsernameBytes = 64
	maxPasswordChars = 64
	maxNicknameChars = 100
)

var usernamePattern = regexp.MustCompile(`^[a-z0-9_.-]+$`)

type registration struct {
	Username text `json:"username"`
	Password text `json:"password"`
	Nickname text `json:"nickname"`
}

// registerUsers creates no user if any is malformed. Other failures are listed in the response, unless all
// users fail.
func registerUsers(r *request) (any, error) {
	var users list[registration]
	if err := r.decode(&users); err != nil {
		return nil, err
	}
	if err := validateRegistrations(users); err != nil {
		return nil, err
	}
	created := []*userEntity{}
	failed := []object{}
	var firstErr error
	for _, p := range users {
		if u, err := r.register(p); err == nil {
			created = append(created, u)
		} else {
			firstErr = cmp.Or(firstErr, err)
			failed = append(failed, object{"username": userID(p.Username), "registerUserFailReason": apiErrorOf(problemOf(err)).description})
		}
	}
	if len(created) == 0 {
		return nil, firstErr
	}
	return &response{Entities: created, Data: failed}, nil
}

func validateRegistrations(users []registration) error {
	if len(users) == 0 || len(users) > maxRegistrations {
		return illegalArgument("the request must have 1 to %d users", maxRegistrations)
	}
	passwords := map[string]text{}
	for _, p := range users {
		id := userID(p.Username)
		if err := cmp.Or(validateUsername(id), validatePassword(p.Password, "password or pin must provided")); err != nil {
			return err
		}
		if utf8.RuneCountInString(string(p.Nickname)) > maxNicknameChars {
			return illegalArgument("NICKNAME_TOO_LONG")
		}
		if earlier, ok := passwords[id]; ok && earlier != p.Password {
			return newError(400, "duplicate_unique_property_exists", "the same user %s has a different password", id)
		}
		passwords[id] = p.Password
	}
	return nil
}

func validateUsername(id string) error {
	switch {
	case len(id) > maxUsernameBytes:
		return illegalArgument("USERNAME_TOO_LONG")
	case !usernamePattern.MatchString(id) || id == entity.AdminID:
		return illegalArgument("username [%s] is not legal", id)
	}
	return nil
}

func validatePassword(password text, ifMissing string) error {
	switch {
	case password == "":
		return illegalArgument("%s", ifMissing)
	case utf8.RuneCountInString(string(password)) > maxPasswordChars:
		return illegalArgument("a password can have at most %d characters", maxPasswordChars)
	}
	return nil
}

func (r *request) register(p registration) (*userEntity, error) {
	id := userID(p.Username)
	if _, err := asTenant[*pb.SetUserPasswordResponse](r, &pb.SetUserPasswordRequest{UserId: id, Password: string(p.Password), Create: true}); err != nil {
		return nil, registrationError(id, err)
	}
	if p.Nickname != "" {
		_ = r.setNickname(id, p.Nickname) // The user exists by now, and the response shows whether they have the nickname.
	}
	return r.loadUser(id)
}

func registrationError(id string, err error) error {
	switch reasonOf(err) {
	case "user_exists":
		return newError(400, "duplicate_unique_property_exists", "the %s already exists", id)
	case "user_id_unavailable", "user_recently_deleted":
		return newError(400, "duplicate_unique_property_exists", "the username %s is reserved, or belonged to a recently deleted user", id)
	}
	return err
}
