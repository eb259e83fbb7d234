package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// A User is the response of POST /admin/user, and an item of POST /admin/users.
type User struct {
	ID           string    `json:"id"`
	Name         string    `json:"name,omitempty"`
	Username     string    `json:"username,omitempty"`
	Online       bool      `json:"online"`
	Created      time.Time `json:"created,omitzero"`
	Used         time.Time `json:"used,omitzero"` // last use, accurate to the day
	SuspendedFor string    `json:"suspended_for,omitempty"`
	Roles        []string  `json:"roles,omitempty"`
	// Unconfirmed is set while the user has no access, because their identity provider has not confirmed them in time.
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	// Lists omit the remaining fields.
	SecondFactorRequired bool     `json:"second_factor_required,omitempty"` // the roles are inactive
	InvitedBy            *Inviter `json:"invited_by,omitempty"`
	Credentials          []string `json:"credentials,omitempty"` // such as "password" or "email a…@example.org"
	Devices              []Device `json:"devices,omitzero"`
}

// An Inviter is the operator or user who invited a user.
type Inviter struct {
	Operator bool   `json:"operator,omitempty"`
	ID       string `json:"id,omitempty"`
	Name     string `json:"name,omitempty"`
}

// A Device is a signed-in device.
type Device struct {
	ID        string    `json:"id"`
	Name      string    `json:"name,omitempty"`
	App       string    `json:"app,omitempty"`
	Added     time.Time `json:"added,omitzero"`
	SignedIn  time.Time `json:"signed_in,omitzero"`
	Method    string    `json:"method,omitempty"`   // of the sign-in, such as "password" or a provider's title
	Connected time.Time `json:"connected,omitzero"` // last connection, accurate to the hour
}

var signInMethodNames = map[pb.DeviceSignIn_Method]string{
	pb.DeviceSignIn_MAIL:         "email code",
	pb.DeviceSignIn_PHONE:        "phone code",
	pb.DeviceSignIn_PASSWORD:     "password",
	pb.DeviceSignIn_PASSKEY:      "passkey",
	pb.DeviceSignIn_OTHER_DEVICE: "QR code",
	pb.DeviceSignIn_TOKEN:        "token",
}

var staffMembers = entity.OneRow[pb.StaffMember]()

// summary returns the fields that lists show, or nil if the entity has no account.
func (c *Console) summary(v *entity.View) *User {
	account, _ := user.Accounts.Get(v)
	if account.GetUserId() == "" || account.CreatedAt == 0 && !entity.IsBot(account.UserId) {
		return nil
	}
	profile, _ := user.Profiles.Get(v)
	member, _ := staffMembers.Get(v)
	return &User{
		ID:           account.UserId,
		Name:         strings.TrimSpace(profile.GetFirstName() + " " + profile.GetLastName()),
		Username:     profile.GetUsername(),
		Online:       c.Host.Online(v.Self()),
		Created:      timeFromMillis(account.CreatedAt),
		Used:         timeFromMillis(account.UsedAt),
		SuspendedFor: account.SuspendedFor,
		Roles:        trust.RoleNames(member.GetRoles()),
		Unconfirmed:  user.ProviderSessionEnded(v),
	}
}

type userRequest struct {
	tenantRequest
	User string `json:"user"`
}

// A findRequest can name a user in ways that actions do not accept, because usernames and addresses can change owners.
type findRequest struct {
	userRequest
	Username string `json:"username"`
	Address  string `json:"address"` // an email address or a phone number
}

func (c *Console) user(operator string, req findRequest) (*User, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	switch {
	case err != nil:
	case req.Username != "":
		req.User, err = t.ownerOfUsername(req.Username)
	case req.Address != "":
		req.User, err = t.ownerOfAddress(req.Address)
	}
	if err != nil {
		return nil, err
	}
	u, err := t.details(t.userRef(req.User))
	if err != nil {
		return nil, err
	}
	return u, t.auditView("user.view", u.ID, "")
}

// userRef returns the entity for a user ID, or for a user number in the form of security events, such as "u:17". A
// user ID cannot contain a colon.
func (t tenant) userRef(id string) entity.Ref {
	if digits, ok := strings.CutPrefix(id, "u:"); ok {
		if number, err := strconv.ParseUint(digits, 10, entity.NumberBits); err == nil {
			return entity.Ref{Tenant: t.number, Kind: pb.Kind_USER, ID: number}
		}
	}
	return entity.User(t.number, id)
}

// lookUp returns a user's summary, or nil if there is no such user.
func (t tenant) lookUp(ref entity.Ref) (u *User, err error) {
	err = t.browse(ref, func(v *entity.View) { u = t.summary(v) })
	return u, err
}

func (t tenant) details(ref entity.Ref) (u *User, err error) {
	var invitedBy string
	var hasProviderSecondFactor bool
	err = t.browse(ref, func(v *entity.View) {
		u = t.summary(v)
		if u == nil {
			return
		}
		account, _ := user.Accounts.Get(v)
		invitedBy = account.InvitedBy
		u.Credentials = credentialsOf(v)
		u.Devices = devicesOf(v)
		for _, d := range user.Devices.Scan(v, nil) {
			hasProviderSecondFactor = hasProviderSecondFactor || d.Login.GetProviderSecondFactor()
		}
		u.Online = u.Online && len(u.Devices) > 0 // Presence lingers briefly after the last device is signed out.
	})
	if err != nil || u == nil {
		return nil, cmp.Or[error](err, errConsoleUserNotFound.With(t.name))
	}
	if len(u.Roles) > 0 && !hasProviderSecondFactor {
		usable, err := t.callAs(entity.UserCaller(t.number, u.ID, ""), &pb.StaffRolesRequest{})
		if err != nil {
			return nil, err
		}
		u.SecondFactorRequired = usable.(*pb.StaffRolesResponse).SecondFactorRequired
	}
	u.InvitedBy, err = t.inviter(invitedBy)
	return u, err
}

// credentialsOf omits the labels that the user wrote, which include the second password's hint.
func credentialsOf(v *entity.View) (all []string) {
	own, _ := user.Credentials.Get(v)
	for _, c := range own.GetCredentials() {
		switch c.Method {
		case pb.Credential_MAIL:
			all = append(all, "email "+c.Label)
		case pb.Credential_PHONE:
			all = append(all, "phone "+c.Label)
		case pb.Credential_PROVIDER:
			all = append(all, c.Label)
		case pb.Credential_PASSWORD:
			all = append(all, "password")
		case pb.Credential_PASSKEY:
			all = append(all, "passkey")
		case pb.Credential_SECOND_PASSWORD:
			all = append(all, "two-step verification")
		default:
		}
	}
	return all
}

func devicesOf(v *entity.View) []Device {
	all := []Device{}
	for key, d := range user.Devices.Scan(v, nil) {
		all = append(all, Device{
			ID:        key.Device,
			Name:      entity.DeviceName(d.Model, d.Os),
			App:       d.App,
			Added:     timeFromMillis(d.AddedAt),
			SignedIn:  timeFromMillis(d.SignedIn.GetAt()),
			Method:    cmp.Or(d.SignedIn.GetProvider(), signInMethodNames[d.SignedIn.GetMethod()]),
			Connected: timeFromMillis(d.ConnectedAt),
		})
	}
	slices.SortStableFunc(all, func(a, b Device) int { return b.SignedIn.Compare(a.SignedIn) })
	return all
}

// inviter describes an Account.InvitedBy.
func (t tenant) inviter(id string) (*Inviter, error) {
	switch id {
	case "":
		return nil, nil
	case "operator":
		return &Inviter{Operator: true}, nil
	}
	u, err := t.lookUp(entity.User(t.number, id))
	if u == nil {
		return nil, err
	}
	return &Inviter{ID: u.ID, Name: u.Name}, nil
}

type signOutRequest struct {
	userRequest
	Device string `json:"device"`
	All    bool   `json:"all"`
}

func (c *Console) signOut(operator string, req signOutRequest) (none, error) {
	out := &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: req.Device}}
	if req.All {
		out.Which = &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}
	}
	return c.act(operator, req.userRequest, "user.sign_out", req.User, out)
}

type suspendRequest struct {
	userRequest
	Reason string `json:"reason"` // shown to the user
}

func (c *Console) suspend(operator string, req suspendRequest) (none, error) {
	return c.act(operator, req.userRequest, "user.suspend", "", &pb.SuspendUserRequest{UserId: req.User, Reason: req.Reason})
}

func (c *Console) reinstate(operator string, req userRequest) (none, error) {
	return c.act(operator, req, "user.reinstate", "", &pb.ReinstateUserRequest{UserId: req.User})
}

// A ResetLink is the response of POST /admin/user/reset. Its holder can choose the user's password, once.
type ResetLink struct {
	URL       string    `json:"url"`
	ExpiresAt time.Time `json:"expires_at"`
}

func (c *Console) resetAccess(operator string, req userRequest) (ResetLink, error) {
	t, err := c.beginAction(operator, req, "user.reset_access")
	if err != nil {
		return ResetLink{}, err
	}
	ticket, expiresAt, err := c.SignIn.ResetAccess(entity.KeyCaller(t.number, trust.OperatorKeyName, req.User))
	if err != nil {
		return ResetLink{}, err
	}
	return ResetLink{URL: c.RouteURL(t.served, "reset/"+ticket), ExpiresAt: expiresAt}, nil
}

// act calls a method with server key privileges, on behalf of the user as, or of the tenant if as is empty.
func (c *Console) act(operator string, on userRequest, action, as string, req proto.Message) (none, error) {
	t, err := c.beginAction(operator, on, action)
	if err == nil {
		_, err = t.call(as, req)
	}
	return none{}, err
}

// beginAction checks that a user exists, and writes the audit record, which therefore shows the attempt rather than the outcome.
func (c *Console) beginAction(operator string, on userRequest, action string) (tenant, error) {
	t, err := c.tenant(operator, on.tenantRequest)
	if err == nil {
		err = t.requireUser(on.User)
	}
	if err == nil {
		err = t.audit(action, on.User)
	}
	return t, err
}

func (t tenant) requireUser(id string) error {
	u, err := t.lookUp(entity.User(t.number, id))
	if err == nil && u == nil {
		return errConsoleUserNotFound.With(t.name)
	}
	return err
}

func (t tenant) call(as string, req proto.Message) (proto.Message, error) {
	return t.callAs(entity.KeyCaller(t.number, trust.OperatorKeyName, as), req)
}

func (t tenant) callAs(caller entity.Caller, req proto.Message) (proto.Message, error) {
	call, refused := t.Host.Registry.NewInternalCall(caller, req)
	if refused != nil {
		return nil, refused
	}
	return t.Host.Await(call)
}
