package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/config"
	"kith.example/internal/service/calendars"
	"kith.example/internal/service/exports"
	"kith.example/internal/service/imports"
	"kith.example/internal/service/livefixes"
)

// A service is a part of a node that has a lifecycle. All fields are optional.
type service struct {
	// Open creates the service in New. It can use the services that are listed before it.
	Open func() error
	// Consumers returns the service's journal consumers by name. List the service before the host.
	Consumers func() map[string]host.Consumer
	// LoadKeys reads the key files of a configured tenant at startup, so that a missing file stops the server.
	LoadKeys func(*tenancy.Tenant) error
	// Mount adds the service's HTTP routes and gateway methods. List the service before openClients.
	Mount func(*httpapi.Server) error
	// Start begins the service's work, after all services are open and erasures have been reapplied.
	Start func() error
	// Run is called in its own goroutine after all services have started. It must return when
	// Node.Draining is closed.
	Run func()
	// Reload applies a configuration that was read again. It reports failures with Node.notReloaded.
	Reload func(config.Config)
	// StepDown abandons leader-only work when another node becomes the leader.
	StepDown func()
	// Stop is called in the shutdown stage StopAt if Open has succeeded, even if Start was never called.
	Stop   func(context.Context) error
	StopAt stopStage
}

// A stopStage is a step of shutdown. Within a stage, services stop in reverse list order. Shutdown is not simply
// the reverse of startup: file transfers end before clients are drained, and health checks outlive the host.
type stopStage int

const (
	stopLeadership stopStage = iota - 3 // another node takes over
	stopRequests                        // long requests end, so that they do not delay the next stage
	stopClients                         // clients are asked to reconnect
	stopWorkers                         // the default; the host still stores the workers' results
	stopHost                            // the Run functions return, and accepted calls finish
	stopOperator                        // health checks and metrics are served until here
	stopStores
)

// listServices returns all services, in the order in which they open, start and reload.
func (n *Node) listServices(clockRight bool) []service {
	return []service{
		{Open: n.openStore, Stop: n.closeStore, StopAt: stopStores},
		n.incompleteRestoreService(),
		n.backupLogService(),
		{Open: n.openIndex, Stop: n.closeIndex, StopAt: stopStores},
		n.encryptionService(),
		{Open: n.openSessions},
		n.clusterService(),
		{Open: n.openTenantLoader},
		n.tracingService(),
		{Stop: infallible(n.outbound.Close)},
		n.webhookService(),
		n.backupScheduleService(),
		n.intrusionService(),
		n.auditService(),
		{Open: n.openTenantAdmin},
		n.fileService(),
		{Open: n.openArchiver},
		n.holdService(),
		n.reconcilerService(),
		n.paymentService(),
		n.pushService(),
		n.mailerService(),
		n.providerCheckService(),
		{Mount: n.mountMailbox},
		n.callService(),
		n.assistantService(),
		{Mount: n.mountMCP},
		n.translationService(),
		n.premiumService(),
		n.appService(),
		n.contentReviewService(),
		n.previewService(),
		n.gifService(),
		n.tileService(),
		n.botService(),
		n.erasureService(),
		{Open: n.openAdmin},
		{Open: func() error { return n.openHost(clockRight) }, Stop: n.stopHost, StopAt: stopHost},
		n.configuredTenantService(),
		{Open: func() error { return n.encryption.SealSecrets() }},
		{Open: n.openSignIn, Mount: func(h *httpapi.Server) error { return n.SignIn.Mount(h) }},
		{Mount: n.mountEasemob},
		{Mount: n.mountWebClient},
		{Mount: n.mountPortalPage},
		{Mount: n.mountPublicPages},
		{Mount: (&calendars.Service{ClientURL: n.clientURL}).Mount},
		{Mount: func(h *httpapi.Server) error { return exports.New(n.Archiver, n.Tenants.Limiter()).Mount(h) }},
		{Mount: imports.New(n.Tenants.Limiter()).Mount},
		{Mount: func(h *httpapi.Server) error { return h.Handle(processorsService{n}, "Processors") }},
		{Mount: n.mountDocs},
		{Mount: n.mountSecurityTxt},
		{Mount: n.mountApp},
		{Mount: func(h *httpapi.Server) error { return (&livefixes.Service{Secret: n.DB.Secret()}).Mount(h) }},
		{Mount: n.mountProxyProbe},
		n.diagnosticsService(),
		n.meteringService(),
		n.sponsoredService(),
		n.certificateService(),
		{Open: n.openClients},
		{Open: n.openOperator, Start: n.listenOperator, Run: n.runMonitor, Stop: n.stopOperator, StopAt: stopOperator},
		{Start: n.listenClients, Stop: n.stopClients, StopAt: stopClients},
		n.rollbackService(),
		{Open: n.resume},
		{Reload: n.reloadLog},
	}
}

// infallible adapts a function to service.Stop.
func infallible(stop func()) func(context.Context) error {
	return func(context.Context) error {
		stop()
		return nil
	}
}

// openServices opens each service in order. If one fails, it stops the ones before it.
func (n *Node) openServices() error {
	for i, s := range n.services {
		if s.Open == nil {
			continue
		}
		if err := s.Open(); err != nil {
			return errors.Join(err, n.stopServices(context.Background(), n.services[:i]))
		}
	}
	return nil
}

// Start opens the listeners and starts the background tasks. Later fatal errors are sent to n.Failed.
func (n *Node) Start() error {
	n.recordTenants()
	n.logWarnings(n.Config)
	if err := n.awaitRestoredSets(); err != nil {
		return err
	}
	for _, s := range n.services {
		if s.Start == nil {
			continue
		}
		if err := s.Start(); err != nil {
			return err
		}
	}
	for _, s := range n.services {
		if s.Run != nil {
			n.background.Go(s.Run)
		}
	}
	go n.handleReloads() // Runs until the node stops.
	return nil
}

// Stop shuts down gracefully: it asks clients to reconnect, finishes accepted calls and closes the store.
func (n *Node) Stop(ctx context.Context) error { return n.stopServices(ctx, n.services) }

func (n *Node) stopServices(ctx context.Context, open []service) (err error) {
	close(n.Draining)
	open = slices.Clone(open)
	slices.Reverse(open)
	slices.SortStableFunc(open, func(a, b service) int { return cmp.Compare(a.StopAt, b.StopAt) })
	for _, s := range open {
		if s.Stop != nil {
			err = errors.Join(err, s.Stop(ctx))
		}
	}
	return err
}

// stepDown abandons leader-only work. The next leader restarts it.
func (n *Node) stepDown() {
	for _, s := range n.services {
		if s.StepDown != nil {
			s.StepDown()
		}
	}
}

// consumers returns all consumers of the journal, by name.
func (n *Node) consumers() map[string]host.Consumer {
	all := map[string]host.Consumer{}
	for _, s := range n.services {
		if s.Consumers != nil {
			maps.Copy(all, s.Consumers())
		}
	}
	if n.Config.Rehearsal {
		n.isolateRehearsal(all)
	}
	return all
}
