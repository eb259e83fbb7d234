package premium

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// appReference identifies a developer and their app in the provider's records.
const appReference = "app:%d:%d"

// SubscribeApp returns the checkout URL for a plan of a developer's app. origin is the request's Origin header.
func (s *Service) SubscribeApp(developer entity.Caller, app *pb.DeveloperApp, plan *pb.AppPlan, origin string) (url string, err error) {
	o := offer{
		plan: plan.Name, title: plan.Title + " (" + app.Name + ")", price: plan.Price, currency: plan.Currency, interval: plan.Interval,
		reference: fmt.Sprintf(appReference, developer.Number, app.Number), returnPath: "/developers#/apps/" + app.Name + "/plan",
		check: func(billing *pb.PremiumBilling) error {
			if IsPaid(billing) {
				return errAppAlreadySubscribed
			}
			return nil
		},
	}
	err = s.runForApp(developer, app, func(op *operation) (err error) {
		url, err = op.openCheckout(developer.Number, o, origin)
		return err
	})
	return url, err
}

// SetAppRenewal cancels or resumes an app's subscription.
func (s *Service) SetAppRenewal(developer entity.Caller, app *pb.DeveloperApp, renews bool) error {
	if app.Billing.GetState() == 0 {
		return errAppSubscriptionNotFound
	}
	return s.runForApp(developer, app, func(op *operation) error { return op.setRenewal(developer.Number, renews, errAppSubscriptionNotFound) })
}

// RefreshApp fetches and stores the state of an app's checkout or subscription, if it has one.
func (s *Service) RefreshApp(developer entity.Caller, app *pb.DeveloperApp) error {
	if app.Billing.GetState() == 0 {
		return nil
	}
	return s.runForApp(developer, app, func(op *operation) error {
		_, err := op.refresh(developer.Number)
		return err
	})
}

// IsPaid reports whether the subscription's current period was paid for when it was last fetched.
func IsPaid(billing *pb.PremiumBilling) bool {
	return billing.GetState() == pb.PremiumBilling_RENEWING || billing.GetState() == pb.PremiumBilling_NOT_RENEWING
}

func (s *Service) runForApp(developer entity.Caller, app *pb.DeveloperApp, do func(*operation) error) error {
	return s.run(s.Tenants.Get(developer.Tenant), func(op *operation) error {
		op.app = app.Number
		return do(op)
	})
}
