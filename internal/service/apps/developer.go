package apps

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/platform/apps"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/ratelimit"
)

const (
	// appProfile is the policy profile of new apps.
	appProfile = "easemob"
	// portalActor is the audit log's name for changes that the server makes itself.
	portalActor = "developer portal"
	// creationTimeout is how long an app's row can exist without its tenant.
	creationTimeout = time.Minute
	// suffixChars is the length of the random end of a tenant's name, which keeps developers from taking or
	// probing each other's names.
	suffixChars = 7
)

// A developer holds a developer's rows during one request or job.
type developer struct {
	*Service
	caller entity.Caller // in a job, only Tenant and Number are set
	rows   *pb.LoadDeveloperResponse
}

func (d *developer) actor() string { return "developer " + d.caller.User }

func (d *developer) allowChange() error {
	if d.rows.Untrusted {
		return errDeviceUntrusted
	}
	if d.changes.Take(ratelimit.UserOf(d.caller), changeRate, time.Now()) > 0 {
		return errTooManyChanges
	}
	return nil
}

func (d *developer) list() (*pb.ListAppsResponse, error) {
	resp := &pb.ListAppsResponse{Developer: d.rows.Developer, Plans: d.plans(), MaxApps: uint32(feature.MaxApps.Of(d.Tenants.Policy(d.caller.Tenant)))}
	all, err := d.apps()
	for _, a := range all {
		resp.Apps = append(resp.Apps, a.item())
	}
	return resp, err
}

func (d *developer) create(name string) (*pb.CreateAppResponse, error) {
	if err := d.allowChange(); err != nil {
		return nil, err
	}
	row := &pb.DeveloperApp{Number: d.Admin.NewNumber(), Name: name, Tenant: name + "-" + strings.ToLower(rand.Text()[:suffixChars])}
	if _, err := call[*pb.AddDeveloperAppResponse](d.Service, d.caller, &pb.AddDeveloperAppRequest{App: row}); err != nil {
		return nil, err
	}
	credentials, err := d.Admin.Create(d.actor(), adminapi.CreateTenantRequest{
		Tenant: row.Tenant, Org: fmt.Sprint(d.caller.Number), App: name, Profile: appProfile, Plan: d.Config.Platform.Plan,
		Number: row.Number, Owner: d.caller.User,
	})
	if err != nil {
		return nil, errors.Join(err, d.remove(row))
	}
	a, err := d.open(row)
	if err != nil {
		return nil, err
	}
	return &pb.CreateAppResponse{App: a.item(), ClientSecret: credentials.ClientSecret}, nil
}

// apps returns the apps whose tenants exist.
func (d *developer) apps() (all []*app, err error) {
	for _, row := range d.rows.Apps {
		if a, err := d.open(row); err == nil {
			all = append(all, a)
		} else if !errors.Is(err, errAppNotFound) {
			return nil, err
		}
	}
	return all, nil
}

func (d *developer) appNamed(name string) (*app, error) {
	i := slices.IndexFunc(d.rows.Apps, func(row *pb.DeveloperApp) bool { return row.Name == name })
	if i < 0 {
		return nil, errAppNotFound
	}
	return d.open(d.rows.Apps[i])
}

// open finds an app's tenant. If the operator has deleted it or its creation was interrupted, open removes
// the app, which ends its subscription.
func (d *developer) open(row *pb.DeveloperApp) (*app, error) {
	tenant, err := d.Admin.Find(row)
	switch {
	case err != nil:
		return nil, err
	case tenant != nil:
		return &app{developer: d, row: row, tenant: *tenant}, nil
	case row.Billing != nil || d.Now().Sub(time.UnixMilli(row.CreatedAt)) > creationTimeout:
		if err := d.remove(row); err != nil {
			return nil, err
		}
	}
	return nil, errAppNotFound
}

func (d *developer) remove(row *pb.DeveloperApp) error {
	req := &pb.RemoveDeveloperAppRequest{User: d.caller.Number, Number: row.Number}
	_, err := call[*pb.RemoveDeveloperAppResponse](d.Service, entity.Caller{Tenant: d.caller.Tenant}, req)
	return err
}
