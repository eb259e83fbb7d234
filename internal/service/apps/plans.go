package apps

import (
	"cmp"
	"slices"

	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/service/premium"
)

// maxPlanChanges limits the attempts to follow a subscription that keeps changing.
const maxPlanChanges = 4

// quotas lists the policy keys by which developers compare plans.
var quotas = []string{"tenant_users", "tenant_groups", "tenant_file_bytes", "tenant_messages_per_day", "tenant_requests_per_minute", "tenant_connections"}

// plans returns the default plan and the plans that are for sale, cheapest first.
func (s *Service) plans() (all []*pb.AppPlan) {
	sells := s.Config.PremiumAccount(config.DevelopersTenant).Key != ""
	for name := range s.Config.Plans {
		if p, _ := s.Config.Plan(name); name == s.Config.Platform.Plan || sells && p.Price > 0 {
			plan := &pb.AppPlan{Name: name, Title: p.Title, Price: p.Price, Currency: p.Currency, Interval: p.Interval}
			for _, key := range quotas {
				plan.Quotas = append(plan.Quotas, &pb.TenantQuota{Name: key, Limit: uint64(s.planValue(appProfile, name, key).(int))})
			}
			all = append(all, plan)
		}
	}
	slices.SortFunc(all, func(a, b *pb.AppPlan) int { return cmp.Or(cmp.Compare(a.Price, b.Price), cmp.Compare(a.Name, b.Name)) })
	return all
}

func (a *app) subscribe(name, origin string) (*pb.SubscribeAppResponse, error) {
	for _, plan := range a.plans() {
		if plan.Name == name && plan.Price > 0 {
			url, err := a.Billing.SubscribeApp(a.caller, a.row, plan, origin)
			return &pb.SubscribeAppResponse{Url: url}, err
		}
	}
	return nil, errPlanNotForSale
}

// refresh fetches the app's subscription, applies its plan, and updates a. It reads again after a change,
// because a concurrent refresh may have applied a newer state.
func (a *app) refresh() error {
	fetchErr := a.Billing.RefreshApp(a.caller, a.row) // On failure, the stored state still applies.
	for range maxPlanChanges {
		d, err := a.loadDeveloper(a.caller)
		if err != nil {
			return err
		}
		current, err := d.appNamed(a.row.Name)
		if err != nil {
			return err
		}
		*a = *current
		if a.duePlan() == a.tenant.Plan {
			return fetchErr
		}
		if _, err := a.Admin.Set(portalActor, adminapi.SetTenantRequest{Tenant: a.row.Tenant, Settings: map[string]string{"plan": a.duePlan()}}); err != nil {
			return err
		}
	}
	return errTooManyChanges
}

// duePlan returns the plan that the app should have. Once an app has had a checkout, it keeps a plan with a
// price only while it pays. The plan follows the provider's state instead of a timer, so that an outage
// downgrades no app.
func (a *app) duePlan() string {
	switch {
	case premium.IsPaid(a.row.Billing):
		return a.row.Billing.Plan
	case a.row.Version > 0 && a.Config.Plans[a.tenant.Plan].Price > 0:
		return a.Config.Platform.Plan
	}
	return a.tenant.Plan
}
