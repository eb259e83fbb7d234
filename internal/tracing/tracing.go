// Package tracing exports OpenTelemetry traces of API calls. A trace follows one call from the process
// that accepted it to its entity and its commit.
//
// Spans hold only the method's name, times and an error's reason. They never identify a user, a tenant or a
// conversation. Clients cannot supply a trace context, so they cannot force sampling or plant identifiers.
package tracing

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Config is the [tracing] section of the configuration.
type Config struct {
	// Endpoint is the URL of an OpenTelemetry collector's OTLP/HTTP receiver, such as
	// "http://127.0.0.1:4318". Set it on every node and gateway. Default: no tracing.
	Endpoint string `toml:"endpoint"`
	// SampleOneIn is the number of calls per traced call. Default 1,000.
	SampleOneIn int `toml:"sample_one_in"`
}

// DefaultConfig returns a configuration without tracing.
func DefaultConfig() Config { return Config{SampleOneIn: 1000} }

// Validate returns an error with one line per invalid setting.
func (c Config) Validate() (err error) {
	if u, bad := url.Parse(c.Endpoint); c.Endpoint != "" && (bad != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		err = errors.New("endpoint must be a URL such as http://127.0.0.1:4318")
	}
	if c.SampleOneIn < 1 {
		err = errors.Join(err, errors.New("sample_one_in must be at least 1"))
	}
	return err
}

// A Tracer records and exports spans in the background, and drops them if the collector falls behind. A nil
// Tracer records nothing.
type Tracer struct {
	provider    *sdk.TracerProvider
	tracer      trace.Tracer
	sampleOneIn int
}

// New returns a Tracer for one process of a service, or nil if c has no endpoint.
func New(c Config, service, instance string, log *slog.Logger) (*Tracer, error) {
	if c.Endpoint == "" {
		return nil, nil
	}
	endpoint, err := url.JoinPath(c.Endpoint, "v1/traces")
	if err != nil {
		return nil, err
	}
	exporter, err := otlptracehttp.New(context.Background(), otlptracehttp.WithEndpointURL(endpoint))
	if err != nil {
		return nil, err
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { log.Warn("failed to export traces", "error", err) }))
	provider := sdk.NewTracerProvider(sdk.WithBatcher(exporter), sdk.WithSampler(sdk.AlwaysSample()),
		sdk.WithResource(resource.NewSchemaless(attribute.String("service.name", service), attribute.String("service.instance.id", instance))))
	return &Tracer{provider, provider.Tracer("kith"), c.SampleOneIn}, nil
}

const traceparent = "traceparent"

// Sample returns a function that calls submit, and starts a trace for a random sample of the calls. The root
// span has the method's name, and lasts until the result arrives.
func (t *Tracer) Sample(submit func(*entity.Call, func(entity.Result))) func(*entity.Call, func(entity.Result)) {
	if t == nil {
		return submit
	}
	return func(call *entity.Call, done func(entity.Result)) {
		if rand.N(t.sampleOneIn) != 0 {
			submit(call, done)
			return
		}
		ctx, span := t.tracer.Start(context.Background(), call.Method.Name, trace.WithSpanKind(trace.SpanKindServer))
		carrier := propagation.MapCarrier{}
		propagation.TraceContext{}.Inject(ctx, carrier)
		call.Traceparent = carrier[traceparent]
		submit(call, func(r entity.Result) {
			if r.Err != nil {
				span.SetStatus(codes.Error, r.Err.Reason) // The message can quote the request.
			}
			span.End()
			done(r)
		})
	}
}

// Record adds the stages of a sampled command to its trace. It implements host.Config.OnTrace.
func (t *Tracer) Record(call *entity.Call, at host.Timeline) {
	if t == nil {
		return
	}
	ctx := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{traceparent: call.Traceparent})
	stage := func(name string, from, to time.Time) {
		_, span := t.tracer.Start(ctx, name, trace.WithTimestamp(from))
		span.End(trace.WithTimestamp(to))
	}
	stage("mailbox", at.Queued, at.Started)
	stage("step", at.Started, at.Finished)
	stage("commit", at.Finished, at.Committed)
}

// flushTimeout keeps an unreachable collector from delaying a shutdown.
const flushTimeout = 2 * time.Second

// Stop exports the remaining spans.
func (t *Tracer) Stop(ctx context.Context) {
	if t != nil {
		ctx, cancel := context.WithTimeout(ctx, flushTimeout)
		defer cancel()
		_ = t.provider.Shutdown(ctx) // Traces are best effort.
	}
}
