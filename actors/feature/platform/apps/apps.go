// Package apps stores each developer's contact details, apps and subscriptions in their user entity, so that
// export and erasure cover them. The server creates and deletes the apps' tenants to match these rows.
package apps

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Developers service.
var Feature = entity.Feature{Name: "apps", Parts: []entity.Part{
	entity.Command(set),

	entity.Query(load),
	entity.Command(addApp),
	entity.Command(removeApp),
	entity.Command(storeBilling),
	entity.Command(poll),
	entity.Command(queueDeletion),
	entity.After(onAccountErased),
	entity.ConsumedBy(entity.Consumer{Name: "apps", Events: []proto.Message{&pb.AppsRefreshDue{}, &pb.AppDeletionDue{}}}),
}}

// MaxApps limits a developer's apps. Its maximum lets one Step delete them all.
var MaxApps = policy.NewInt("max_apps", 5, policy.Setting[int]{
	Unit: "apps", Min: 1, Max: 50, About: "limits the apps of one developer. It applies only to the tenant of the developer portal."})

// maxDetailChars limits each contact detail. It is the maximum length of an email address (RFC 5321).
const maxDetailChars = 254

// appName leaves room for a suffix in the tenant's name.
var appName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,23}$`)

// emailAddress catches typing mistakes. The server sends nothing to a contact address.
var emailAddress = regexp.MustCompile(`^[^@\s]+@[^@\s]+\.[^@\s]+$`)

var (
	developers = entity.OneRow[pb.Developer]()
	apps       = entity.TableBy[pb.DeveloperAppKey]()
)

func set(tx *entity.Tx, req *pb.SetDeveloperRequest) (*pb.SetDeveloperResponse, error) {
	if !entity.DeveloperPortal.Of(tx) {
		return nil, ErrNotDeveloper
	}
	given := req.Developer
	row := &pb.Developer{Name: strings.TrimSpace(given.GetName()), Email: strings.TrimSpace(given.GetEmail()), Company: strings.TrimSpace(given.GetCompany())}
	phone, isPhone := phonenumber.Parse(given.GetPhone())
	switch {
	case row.Name == "":
		return nil, entity.ErrFieldRequired.With("name")
	case !isShortLine(row.Name) || !isShortLine(row.Company):
		return nil, entity.ErrFieldInvalid.With("developer", "must have a name and company of at most 254 characters on one line")
	case !emailAddress.MatchString(row.Email) || !isShortLine(row.Email):
		return nil, errInvalidEmail
	case !isPhone:
		return nil, errInvalidPhone
	}
	row.Phone = phonenumber.Format(phone)
	developers.Put(tx, row)
	return &pb.SetDeveloperResponse{}, nil
}

func isShortLine(text string) bool {
	return utf8.RuneCountInString(text) <= maxDetailChars && !strings.ContainsFunc(text, unicode.IsControl)
}

func load(v *entity.View, _ *pb.LoadDeveloperRequest) (*pb.LoadDeveloperResponse, error) {
	developer, _ := developers.Get(v)
	return &pb.LoadDeveloperResponse{Developer: developer, Apps: allApps(v), Untrusted: user.DeviceOnProbation(v, v.Caller().Device)}, nil
}

// allApps returns the developer's apps, sorted by name.
func allApps(v entity.Viewer) (all []*pb.DeveloperApp) {
	for _, app := range apps.Scan(v, nil) {
		all = append(all, app)
	}
	slices.SortFunc(all, func(a, b *pb.DeveloperApp) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func addApp(tx *entity.Tx, req *pb.AddDeveloperAppRequest) (*pb.AddDeveloperAppResponse, error) {
	switch all := allApps(tx); {
	case !developers.Has(tx):
		return nil, errDetailsRequired
	case !appName.MatchString(req.App.GetName()):
		return nil, errInvalidAppName
	case slices.ContainsFunc(all, func(app *pb.DeveloperApp) bool { return app.Name == req.App.Name }):
		return nil, errAppNameTaken
	case len(all) >= MaxApps.Of(tx):
		return nil, errTooManyApps.With(MaxApps.Of(tx))
	}
	app := &pb.DeveloperApp{Number: req.App.Number, Name: req.App.Name, Tenant: req.App.Tenant, CreatedAt: tx.Now().UnixMilli()}
	apps.Put(tx, pb.DeveloperAppKey{Number: app.Number}, app)
	return &pb.AddDeveloperAppResponse{}, nil
}

func removeApp(tx *entity.Tx, req *pb.RemoveDeveloperAppRequest) (*pb.RemoveDeveloperAppResponse, error) {
	if app, ok := apps.Get(tx, pb.DeveloperAppKey{Number: req.Number}); ok {
		remove(tx, app)
	}
	return &pb.RemoveDeveloperAppResponse{}, nil
}

// onAccountErased deletes the contact details immediately, so that no app can be added during the erasure.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	if developers.Has(tx) {
		developers.Delete(tx)
		for _, app := range allApps(tx) {
			remove(tx, app)
		}
	}
	return nil
}

func remove(tx *entity.Tx, app *pb.DeveloperApp) {
	user.DeleteAtProvider(tx, app.Billing)
	job := entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_NAME, ID: uint64(app.Number)}
	tx.Tell(job, &pb.QueueAppDeletionRequest{Number: job.ID})
	apps.Delete(tx, pb.DeveloperAppKey{Number: app.Number})
}

func queueDeletion(tx *entity.Tx, _ *pb.QueueAppDeletionRequest) (*pb.QueueAppDeletionResponse, error) {
	tx.EmitAnonymous(&pb.AppDeletionDue{})
	return &pb.QueueAppDeletionResponse{}, nil
}

// storeBilling increments the version even if nothing changed, so that an older fetch cannot overwrite it.
func storeBilling(tx *entity.Tx, req *pb.StoreAppBillingRequest) (*pb.StoreAppBillingResponse, error) {
	key := pb.DeveloperAppKey{Number: req.Number}
	app := apps.Edit(tx, key)
	if !apps.Has(tx, key) || app.Version != req.Version {
		return &pb.StoreAppBillingResponse{}, nil
	}
	if !proto.Equal(app.Billing, req.Billing) {
		refreshNowAndDaily(tx)
	}
	app.Billing = req.Billing
	app.Version++
	apps.Put(tx, key, app)
	return &pb.StoreAppBillingResponse{Stored: true}, nil
}

func poll(tx *entity.Tx, _ *pb.PollAppsRequest) (*pb.PollAppsResponse, error) {
	if slices.ContainsFunc(allApps(tx), func(app *pb.DeveloperApp) bool { return app.Billing.GetState() != 0 }) {
		refreshNowAndDaily(tx)
	}
	return &pb.PollAppsResponse{}, nil
}

func refreshNowAndDaily(tx *entity.Tx) {
	tx.Emit(&pb.AppsRefreshDue{})
	tx.TellAtAnonymous(nil, tx.Now().Add(user.BillingPollInterval), &pb.PollAppsRequest{})
}
