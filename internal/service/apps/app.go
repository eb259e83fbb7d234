package apps

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

const (
	// usageDays is the length of the usage history.
	usageDays = 30
	// linkTTL is the lifetime of a link to the web client.
	linkTTL = time.Hour
)

// settings lists what developers can change. It must not contain a quota, a resource limit, a retention
// period or an insecure_* setting. It has no patterns, so a new setting is denied by default.
var settings = []string{
	"run_by",
	"policy.edit_window", "policy.revoke_window_direct", "policy.revoke_window_group",
	"policy.message_requests", "policy.link_previews", "policy.account_delete_messages", "policy.refuse_newest_device",
	"webhook.url", "webhook.secret",
	"audience", "keys.es256", "keys.rs256", "keys.jwks",
	"push.fcm.key", "push.apns.key", "push.apns.key_id", "push.apns.team_id", "push.apns.topic", "push.apns.sandbox",
}

// An app is one of a developer's apps, with its tenant.
type app struct {
	*developer
	row    *pb.DeveloperApp
	tenant adminapi.Tenant
}

// backend returns a caller that acts as the app's tenant.
func (a *app) backend() entity.Caller {
	return entity.KeyCaller(entity.Tenant(a.row.Number), "portal", "")
}

func (a *app) item() *pb.AppItem {
	t := a.tenant
	item := &pb.AppItem{
		App: t.App, Org: t.Org, Tenant: t.Tenant, AppKey: t.AppKey, ClientId: t.ClientID, CreatedAt: t.Created.UnixMilli(),
		Plan: t.Plan, Billing: a.row.Billing.GetState(), PaidUntil: a.row.Billing.GetPaidUntil(),
	}
	if t.State == "suspended" {
		item.Suspended = true
		item.DeleteAt = t.DeleteAt.UnixMilli()
	}
	return item
}

func (a *app) get() (*pb.GetAppResponse, error) {
	resp := &pb.GetAppResponse{App: a.item()}
	for _, key := range settings {
		setting := &pb.AppSetting{Key: key, Value: a.tenant.Settings[key]}
		if name, ok := strings.CutPrefix(key, "policy."); ok {
			value := a.planValue(a.tenant.Profile, a.tenant.Plan, name)
			if d, ok := value.(time.Duration); ok {
				value = config.DurationText(d)
			}
			setting.DefaultValue = fmt.Sprint(value)
		}
		resp.Settings = append(resp.Settings, setting)
	}
	keys, err := call[*pb.ListKeysResponse](a.Service, entity.Caller{Tenant: a.backend().Tenant}, &pb.ListKeysRequest{})
	for _, key := range keys.GetKeys() {
		if key.ClientSecret {
			resp.Secrets = append(resp.Secrets, &pb.AppSecret{CreatedAt: key.CreatedAt, Until: key.Until})
		}
	}
	slices.SortFunc(resp.Secrets, func(x, y *pb.AppSecret) int { return cmp.Compare(y.CreatedAt, x.CreatedAt) })
	return resp, err
}

// planValue returns the value of a policy key in a plan, or else in the profile.
func (s *Service) planValue(profile, plan, key string) any {
	if value, ok := s.Config.Plans[plan].Policy[key]; ok {
		return value
	}
	p, _ := policy.Profile(profile) // A tenant's profile exists.
	return policy.KeyOf(key).Value(&p)
}

func (a *app) set(requested []*pb.AppSetting) error {
	changes := map[string]string{}
	for _, s := range requested {
		if !slices.Contains(settings, s.Key) {
			return errSettingDenied.With(s.Key)
		}
		if s.Value == a.tenant.Settings[s.Key] { // This also skips a secret that is sent back redacted.
			continue
		}
		if err := config.CheckDeveloperSetting(s.Key, s.Value); err != nil {
			return entity.ErrFieldInvalid.With(s.Key, "is not accepted: "+err.Error())
		}
		changes[s.Key] = s.Value
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := a.Admin.Set(a.actor(), adminapi.SetTenantRequest{Tenant: a.row.Tenant, Settings: changes})
	return err
}

func (a *app) usage() (*pb.AppUsageResponse, error) {
	t := a.Tenants.Get(a.backend().Tenant)
	if t == nil {
		return nil, errAppNotFound
	}
	u, err := a.Admin.Usage(t, usageDays)
	if err != nil {
		return nil, err
	}
	return &pb.AppUsageResponse{Users: u.Users, Groups: u.Groups, FileBytes: u.FileBytes, Quotas: u.Quotas, Days: u.Days}, nil
}

func (a *app) link(userID string) (*pb.AppLinkResponse, error) {
	if _, err := call[*pb.GetUserResponse](a.Service, a.backend(), &pb.GetUserRequest{UserId: userID}); err != nil {
		return nil, err
	}
	token, err := a.Admin.Token(a.actor(), adminapi.TokenRequest{Tenant: a.row.Tenant, User: userID, Device: "portal", Seconds: int64(linkTTL.Seconds())})
	return &pb.AppLinkResponse{Url: "/#token=" + token.Token}, err
}

// delete deletes the tenant first, so that the app's name is free in the registry when its row is gone.
func (a *app) delete() error {
	if err := a.Admin.Delete(a.actor(), a.row.Number); err != nil {
		return err
	}
	return a.remove(a.row)
}

func (a *app) callbacks() (*pb.AppCallbacksResponse, error) {
	list, err := a.Admin.Callbacks(a.actor(), adminapi.TenantRequest{Tenant: a.row.Tenant})
	resp := &pb.AppCallbacksResponse{}
	for _, c := range list.Callbacks {
		resp.Pending += uint32(c.Pending)
		resp.Callbacks = append(resp.Callbacks, &pb.AppCallback{
			Id: c.ID, Kind: c.Kind, Url: c.URL, TimeoutMs: uint32(c.TimeoutMs), OnFailure: c.OnFailure, Offline: c.Offline,
		})
		for _, d := range c.Deliveries {
			resp.Deliveries = append(resp.Deliveries, &pb.AppDelivery{
				CallbackId: c.ID, At: d.At.UnixMilli(), Kind: d.Type, MsgId: d.MessageID, Status: uint32(d.Status),
				DurationMs: uint32(math.Ceil(d.TookMs)), Outcome: d.Result, Error: d.Error,
			})
		}
	}
	slices.SortStableFunc(resp.Deliveries, func(x, y *pb.AppDelivery) int { return cmp.Compare(y.At, x.At) })
	return resp, err
}

func (a *app) addCallback(c *pb.AppCallback) (*pb.AddAppCallbackResponse, error) {
	added, err := a.Admin.AddCallback(a.actor(), adminapi.AddCallbackRequest{
		Tenant: a.row.Tenant, Kind: c.GetKind(), URL: c.GetUrl(), TimeoutMs: int64(c.GetTimeoutMs()), OnFailure: c.GetOnFailure(), Offline: c.GetOffline(),
		InsecureURLs: a.Config.Mailbox != nil, // Only `kith dev` on a loopback address has a mailbox.
	})
	return &pb.AddAppCallbackResponse{Id: added.ID, Secret: added.Secret}, err
}
