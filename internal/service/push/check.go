package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"kith.example/actors/pb"
)

// Check returns an error if a push service is unreachable, or if Google rejects the FCM key. It sends no
// notification, so it does not test the webhook. See Worker.CheckAPNs for the APNs key.
func (c Config) Check(ctx context.Context, version string) error {
	client := newHTTPClient(Deps{Version: version, Now: time.Now})
	defer client.close()
	providers, err := c.providers(client)
	if err != nil {
		return err
	}
	var urls []string
	if a, ok := providers[pb.PushAddress_APNS].(*apns); ok {
		urls = append(urls, a.url)
	}
	for _, service := range browserServices {
		if !service.hasSubdomains() {
			urls = append(urls, "https://"+service.host)
		}
	}
	if err := client.checkReachable(ctx, urls); err != nil {
		return err
	}
	if f, ok := providers[pb.PushAddress_FCM].(*fcm); ok {
		if token, failure := f.fetchAccessToken(ctx); token == nil {
			return fmt.Errorf("no access token for push.fcm.key_file: %s", cmp.Or(failure.reason, failure.outcome))
		}
	}
	return nil
}

// checkReachable returns an error with one line for each URL that sends no HTTP response.
func (c *httpClient) checkReachable(ctx context.Context, urls []string) error {
	errs := make([]error, len(urls))
	var requests sync.WaitGroup
	for i, url := range urls {
		requests.Go(func() {
			if result := c.post(ctx, c.any, url, http.Header{}, nil); result.status == 0 {
				errs[i] = fmt.Errorf("%s: %w", strings.TrimPrefix(url, "https://"), result.err)
			}
		})
	}
	requests.Wait()
	return errors.Join(errs...)
}
