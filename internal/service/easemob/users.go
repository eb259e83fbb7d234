package easemob

import (
	"cmp"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// These limits match Easemob's.
const (
	defaultUserPage = 10
	maxUserBatch    = 100 // in a page, or in a request for several users
)

// A userEntity is a user in a response.
type userEntity struct {
	UUID      string `json:"uuid"`
	Type      string `json:"type"`
	Created   int64  `json:"created"`  // Unix milliseconds
	Modified  int64  `json:"modified"` // always equal to Created
	Username  string `json:"username"`
	Activated bool   `json:"activated"`
	Nickname  string `json:"nickname,omitempty"`
}

func userRoutes() []route {
	return []route{
		{pattern: "POST users", serve: registerUsers},
		{pattern: "GET users", serve: listUsers},
		{pattern: "GET users/{user}", serve: withUser(getUser)},
		{pattern: "PUT users/{user}", serve: withUser(updateUser)},
		{pattern: "DELETE users/{user}", serve: withUser(deleteUser)},
		{pattern: "PUT users/{user}/password", serve: withUser(setPassword)},
		{pattern: "POST users/{user}/deactivate", serve: withUser(deactivateUser)},
		{pattern: "POST users/{user}/activate", serve: withUser(activateUser)},
		{pattern: "GET users/{user}/disconnect", serve: withUser(disconnectUser)},
		{pattern: "GET users/{user}/status", serve: getUserStatus},
		{pattern: "POST users/batch/status", serve: getUserStatuses},
	}
}

// withUser passes the {user} in the path to serve, or fails if there is no such user.
func withUser(serve func(*request, *userEntity) (any, error)) func(*request) (any, error) {
	return func(r *request) (any, error) {
		u, err := r.loadUser(userID(r.path("user")))
		if err != nil {
			return nil, err
		}
		return serve(r, u)
	}
}

// findAccount returns nil if there is no such user.
func (r *request) findAccount(id string) (*pb.GetUserResponse, error) {
	if !entity.ValidUserID(id) || id == entity.AdminID {
		return nil, nil
	}
	account, err := asTenant[*pb.GetUserResponse](r, &pb.GetUserRequest{UserId: id})
	if reasonOf(err) == "user_not_found" {
		return nil, nil
	}
	return account, err
}

// loadUser returns errNotFound if there is no such user.
func (r *request) loadUser(id string) (*userEntity, error) {
	account, err := r.findAccount(id)
	if account == nil {
		return nil, cmp.Or(err, errNotFound)
	}
	return r.userEntityOf(id, account), nil
}

func (r *request) userEntityOf(id string, account *pb.GetUserResponse) *userEntity {
	return &userEntity{
		UUID: r.uuid(id), Type: "user", Created: account.CreatedAt, Modified: account.CreatedAt,
		Username: id, Activated: account.SuspendedFor == "", Nickname: account.FirstName,
	}
}

func usersResponse(users ...*userEntity) *response {
	count := len(users)
	return &response{Path: "/users", Entities: append([]*userEntity{}, users...), Count: &count}
}

func listUsers(r *request) (any, error) {
	page, err := asTenant[*pb.ListUsersResponse](r, &pb.ListUsersRequest{
		Cursor: r.query("cursor"),
		Limit:  uint32(r.queryInt("limit", defaultUserPage, maxUserBatch)),
	})
	if err != nil {
		return nil, err
	}
	users := make([]*userEntity, len(page.Users))
	for i, listed := range page.Users {
		users[i] = r.userEntityOf(listed.UserId, &pb.GetUserResponse{CreatedAt: listed.CreatedAt, FirstName: listed.FirstName})
		users[i].Activated = !listed.Suspended
	}
	resp := usersResponse(users...)
	resp.Cursor = page.Cursor
	return resp, nil
}

func getUser(_ *request, u *userEntity) (any, error) { return usersResponse(u), nil }

// updateUser sets the nickname. Easemob also uses this endpoint for push settings, which are not supported.
func updateUser(r *request, u *userEntity) (any, error) {
	var p struct {
		Nickname *text `json:"nickname"`
		Style    any   `json:"notification_display_style"`
		Quiet    any   `json:"notification_no_disturbing"`
	}
	switch err := r.decode(&p); {
	case err != nil:
		return nil, err
	case p.Nickname != nil:
		u.Nickname = cmp.Or(string(*p.Nickname), u.Username) // A profile's name cannot be empty.
		return usersResponse(u), r.setNickname(u.Username, text(u.Nickname))
	case p.Style != nil || p.Quiet != nil:
		return nil, errNotImplemented
	}
	return usersResponse(u), nil
}

func (r *request) setNickname(id string, nickname text) error {
	_, err := asUser[*pb.ChangeProfileResponse](r, id, &pb.ChangeProfileRequest{FirstName: (*string)(&nickname)})
	return err
}

func deleteUser(r *request, u *userEntity) (any, error) {
	_, err := asUser[*pb.DeleteAccountResponse](r, u.Username, &pb.DeleteAccountRequest{UserId: u.Username})
	return usersResponse(u), err
}

func setPassword(r *request, u *userEntity) (any, error) {
	var p struct {
		Password text `json:"newpassword"`
	}
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	if err := validatePassword(p.Password, "newpassword is required"); err != nil {
		return nil, err
	}
	_, err := asTenant[*pb.SetUserPasswordResponse](r, &pb.SetUserPasswordRequest{UserId: u.Username, Password: string(p.Password)})
	return &response{Action: "set user password"}, err
}

func deactivateUser(r *request, u *userEntity) (_ any, err error) {
	if u.Activated {
		_, err = asTenant[*pb.SuspendUserResponse](r, &pb.SuspendUserRequest{UserId: u.Username, Reason: "Deactivated by the app"})
	}
	u.Activated = false
	return &response{Action: "Deactivate user", Entities: []*userEntity{u}}, err
}

func activateUser(r *request, u *userEntity) (any, error) {
	_, err := asTenant[*pb.ReinstateUserResponse](r, &pb.ReinstateUserRequest{UserId: u.Username})
	return &response{Action: "activate user"}, err
}

func disconnectUser(r *request, u *userEntity) (any, error) {
	_, err := asUser[*pb.SignOutDeviceResponse](r, u.Username, &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
	if err != nil {
		return nil, err
	}
	// Signing out revokes all tokens that are issued in this second. Wait, so that the next token works.
	time.Sleep(time.Second - time.Duration(r.Now().Nanosecond()))
	return &response{Data: object{"result": true}}, nil
}

func getUserStatus(r *request) (any, error) {
	account, err := r.findAccount(userID(r.path("user")))
	if account == nil {
		return nil, cmp.Or(err, errNotFound)
	}
	return &response{Data: onlineStatus(r.path("user"), account)}, nil
}

func getUserStatuses(r *request) (any, error) {
	names, err := r.decodeUsernames()
	if err != nil {
		return nil, err
	}
	var statuses []object
	for _, name := range names {
		account, err := r.findAccount(userID(name))
		if err != nil {
			return nil, err
		}
		statuses = append(statuses, onlineStatus(string(name), account))
	}
	return &response{Action: "get batch user status", Data: statuses}, nil
}

// onlineStatus keeps the spelling of username, because SDKs look the status up by it.
func onlineStatus(username string, account *pb.GetUserResponse) object {
	if account.GetOnline() {
		return object{username: "online"}
	}
	return object{username: "offline"}
}

func (r *request) decodeUsernames() ([]text, error) {
	var p struct {
		Usernames list[text] `json:"usernames"`
	}
	switch err := r.decode(&p); {
	case err != nil:
		return nil, err
	case len(p.Usernames) == 0:
		return nil, illegalArgument("usernames is required")
	case len(p.Usernames) > maxUserBatch:
		return nil, illegalArgument("request body exceeds maximum limit, maximum limit is %d", maxUserBatch)
	}
	return p.Usernames, nil
}
