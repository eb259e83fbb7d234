// Package deploy tests the files in the top-level deploy directory. It is in the tools module so
// that the server does not depend on the Kubernetes types.
package deploy

import (
	stdjson "encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	apps "k8s.io/api/apps/v1"
	autoscaling "k8s.io/api/autoscaling/v2"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/json"
	"sigs.k8s.io/yaml"
)

func read(t *testing.T, name string) string {
	text, err := os.ReadFile("../../../deploy/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// chartValues returns the chart's default values, with the given files merged into their first two levels.
func chartValues(t *testing.T, files ...string) map[string]any {
	values := map[string]any{}
	for _, name := range append([]string{"helm/kith/values.yaml"}, files...) {
		var more map[string]any
		if err := yaml.UnmarshalStrict([]byte(read(t, name)), &more); err != nil {
			t.Fatal(err)
		}
		for key, value := range more {
			if section, ok := values[key].(map[string]any); ok {
				maps.Copy(section, value.(map[string]any))
			} else {
				values[key] = value
			}
		}
	}
	return values
}

// render expands a template of the chart. Helm's templates are Go templates, so
// this needs only the few Helm functions that the chart uses. `make interop ONLY=helm` runs Helm itself.
func render(t *testing.T, values map[string]any, name string) string {
	chart, err := template.New(name).Option("missingkey=error").Funcs(template.FuncMap{
		"quote":     strconv.Quote,
		"sha256sum": func(string) string { return "checksum" },
		"join":      func(string, []any) string { return "list" },
		"regexReplaceAll": func(pattern, text, with string) string {
			return regexp.MustCompile(pattern).ReplaceAllString(text, with)
		},
		"toJson": func(v any) (string, error) {
			text, err := stdjson.Marshal(v)
			return string(text), err
		},
	}).ParseGlob("../../../deploy/helm/kith/templates/*")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := chart.Execute(&out, map[string]any{"Values": values, "Release": map[string]any{"Name": "kith"}}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// decode reads a template's manifests into objects as an API server does with strict validation: it rejects
// unknown fields, duplicate fields and wrong types.
func decode(t *testing.T, values map[string]any, name string, objects ...runtime.Object) {
	scheme := runtime.NewScheme()
	groups := runtime.NewSchemeBuilder(apps.AddToScheme, autoscaling.AddToScheme, core.AddToScheme, networking.AddToScheme, policy.AddToScheme)
	if err := groups.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	documents := strings.Split(render(t, values, name), "\n---\n")
	if len(documents) != len(objects) {
		t.Fatalf("%s has %d manifests, want %d", name, len(documents), len(objects))
	}
	for i, document := range documents {
		want, _, unknown := scheme.ObjectKinds(objects[i])
		text, syntax := yaml.YAMLToJSONStrict([]byte(document))
		faults, err := json.UnmarshalStrict(text, objects[i])
		if err := errors.Join(append(faults, unknown, syntax, err)...); err != nil {
			t.Fatalf("%s, manifest %d: %v", name, i+1, err)
		}
		if got := objects[i].GetObjectKind().GroupVersionKind(); got != want[0] {
			t.Errorf("%s, manifest %d: kind = %v, want %v", name, i+1, got, want[0])
		}
	}
}

type manifests struct {
	clients, peers, gatewayClients core.Service
	budget, gatewayBudget          policy.PodDisruptionBudget
	network, gatewayNetwork        networking.NetworkPolicy
	nodes                          apps.StatefulSet
	gateways                       apps.Deployment
	autoscaler                     autoscaling.HorizontalPodAutoscaler
}

func decodeChart(t *testing.T, files ...string) (m manifests) {
	values := chartValues(t, files...)
	decode(t, values, "nodes.yaml", new(core.ConfigMap), &m.clients, &m.peers, &m.budget, &m.nodes)
	decode(t, values, "gateways.yaml", new(core.ConfigMap), &m.gatewayClients, &m.gatewayBudget, &m.autoscaler, &m.gateways)
	decode(t, values, "network-policies.yaml", &m.network, &m.gatewayNetwork)
	return m
}

func TestChart_ReferencesResolve(t *testing.T) {
	m := decodeChart(t)
	node := m.nodes.Spec.Template
	node.Spec.Volumes = append(node.Spec.Volumes, core.Volume{Name: m.nodes.Spec.VolumeClaimTemplates[0].Name})
	checkPod(t, node, []core.Service{m.clients, m.peers}, m.nodes.Spec.Selector, m.budget.Spec.Selector, &m.network.Spec.PodSelector)
	checkPod(
		t,
		m.gateways.Spec.Template,
		[]core.Service{m.gatewayClients},
		m.gateways.Spec.Selector,
		m.gatewayBudget.Spec.Selector,
		&m.gatewayNetwork.Spec.PodSelector,
	)
	if maps.Equal(node.Labels, m.gateways.Spec.Template.Labels) {
		t.Error("nodes and gateways have the same labels")
	}
	if m.nodes.Spec.ServiceName != m.peers.Name || !m.peers.Spec.PublishNotReadyAddresses || m.nodes.Spec.PodManagementPolicy != apps.ParallelPodManagement {
		t.Error("nodes cannot find each other before they are ready")
	}
	if m.autoscaler.Spec.ScaleTargetRef.Name != m.gateways.Name || m.gateways.Spec.Replicas != nil {
		t.Error("the autoscaler does not control the number of gateways")
	}
}

// checkPod checks that the services and selectors match pod, and that its named ports and volumes exist.
func checkPod(t *testing.T, pod core.PodTemplateSpec, services []core.Service, selectors ...*meta.LabelSelector) {
	server := pod.Spec.Containers[0]
	var ports []intstr.IntOrString
	for _, probe := range []*core.Probe{server.StartupProbe, server.LivenessProbe, server.ReadinessProbe} {
		if probe != nil {
			ports = append(ports, probe.HTTPGet.Port)
		}
	}
	for _, s := range services {
		selectors = append(selectors, &meta.LabelSelector{MatchLabels: s.Spec.Selector})
		for _, p := range s.Spec.Ports {
			ports = append(ports, p.TargetPort)
		}
	}
	for _, s := range selectors {
		if !maps.Equal(s.MatchLabels, pod.Labels) {
			t.Errorf("selector = %v, want %v", s.MatchLabels, pod.Labels)
		}
	}
	for _, port := range ports {
		if !slices.ContainsFunc(server.Ports, func(p core.ContainerPort) bool { return p.Name == port.StrVal }) {
			t.Errorf("kith %s has no port %s", server.Args[0], &port)
		}
	}
	for _, mount := range slices.Concat(server.VolumeMounts, pod.Spec.InitContainers[0].VolumeMounts) {
		if !slices.ContainsFunc(pod.Spec.Volumes, func(v core.Volume) bool { return v.Name == mount.Name }) {
			t.Errorf("kith %s has no volume %s", server.Args[0], mount.Name)
		}
	}
}

func TestChart_GatewaysReadOnlyTheirOwnSecret(t *testing.T) {
	pod := decodeChart(t).gateways.Spec.Template.Spec
	var got []string
	for _, v := range pod.Volumes {
		if v.Secret != nil {
			got = append(got, v.Secret.SecretName)
		}
	}
	for _, v := range slices.Concat(pod.InitContainers[0].Env, pod.Containers[0].Env) {
		if v.ValueFrom != nil && v.ValueFrom.SecretKeyRef != nil {
			got = append(got, v.ValueFrom.SecretKeyRef.Name)
		}
	}
	if want := []string{"kith-gateway"}; !slices.Equal(slices.Compact(got), want) {
		t.Errorf("secrets = %q, want %q", got, want)
	}
}

func TestChart_AppliesOptions(t *testing.T) {
	const options = "../test/interop/helm/options.yaml"
	m := decodeChart(t, options)
	for pool, pod := range map[string]core.PodSpec{"nodes": m.nodes.Spec.Template.Spec, "gateways": m.gateways.Spec.Template.Spec} {
		if len(pod.ImagePullSecrets) != 1 || pod.NodeSelector["pool"] != pool || len(pod.Tolerations) != 1 || pod.Tolerations[0].Key != pool {
			t.Errorf("%s: imagePullSecrets = %v, nodeSelector = %v, tolerations = %v", pool, pod.ImagePullSecrets, pod.NodeSelector, pod.Tolerations)
		}
		server := pod.Containers[0]
		got := []string{server.Env[len(server.Env)-1].Name, server.VolumeMounts[len(server.VolumeMounts)-1].Name, pod.Volumes[len(pod.Volumes)-1].Name}
		if want := map[string]string{"nodes": "KITH_LINK_SECRET terms terms", "gateways": "KITH_LOG__FORMAT roots roots"}[pool]; strings.Join(got, " ") != want {
			t.Errorf("%s: last variable, mount and volume = %q, want %q", pool, got, want)
		}
	}
	node := m.nodes.Spec.Template.Spec
	if *m.nodes.Spec.Replicas != 5 || !slices.Contains(node.Containers[0].Env, core.EnvVar{Name: "KITH_CLUSTER__VOTERS", Value: "5"}) {
		t.Error("a set does not have five voters")
	}
	if got := node.InitContainers[0].Command; !slices.Contains(got, "/secret/token.key") {
		t.Errorf("command = %q, want it to copy token.key", got)
	}
	var ingress networking.Ingress
	decode(t, chartValues(t, options), "ingress.yaml", &ingress)
	if rule := ingress.Spec.Rules[0]; rule.Host != "chat.example.com" || rule.HTTP.Paths[0].Backend.Service.Name != m.gatewayClients.Name {
		t.Errorf("the ingress has the rule %v", &rule)
	}
}

func TestChart_ConfiguresBackups(t *testing.T) {
	for want, backup := range map[string]map[string]any{
		"":                                 {},
		"ACCEPT=none":                      {"accept": "none"},
		"ACCEPT=data-disk SCHEDULE=@daily": {"accept": "data-disk"},
		"S3__URL=https://s3.example.com S3__BUCKET=chat S3__PREFIX= S3__REGION= S3__ACCESS_KEY=id S3__SECRET_KEY_FILE=/run/kith/backup": {
			"url": "https://s3.example.com", "bucket": "chat", "accessKey": "id",
		},
	} {
		values := chartValues(t)
		maps.Copy(values["backup"].(map[string]any), backup)
		var m manifests
		decode(t, values, "nodes.yaml", new(core.ConfigMap), &m.clients, &m.peers, &m.budget, &m.nodes)
		pod := m.nodes.Spec.Template.Spec
		var got []string
		for _, v := range pod.Containers[0].Env {
			if name, ok := strings.CutPrefix(v.Name, "KITH_BACKUP__"); ok {
				got = append(got, name+"="+v.Value)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("backup settings = %q, want %q", got, want)
		}
		if command := pod.InitContainers[0].Command; slices.Contains(command, "/secret/backup") != (backup["url"] != nil) {
			t.Errorf("with %v, the secrets are copied with %q", backup, command)
		}
	}
}

func TestChart_SchemaListsExactlyTheValues(t *testing.T) {
	type schema struct {
		AdditionalProperties *bool
		Properties           map[string]schema
	}
	var root schema
	if err := stdjson.Unmarshal([]byte(read(t, "helm/kith/values.schema.json")), &root); err != nil {
		t.Fatal(err)
	}
	delete(root.Properties, "global") // Helm adds it to a subchart.
	check := func(s schema, values map[string]any) {
		got := slices.Sorted(maps.Keys(s.Properties))
		if want := slices.Sorted(maps.Keys(values)); !slices.Equal(got, want) || s.AdditionalProperties == nil || *s.AdditionalProperties {
			t.Errorf("the schema lists %q, want %q and no additional properties", got, want)
		}
	}
	values := chartValues(t)
	check(root, values)
	for key, value := range values {
		if section, ok := value.(map[string]any); ok {
			check(root.Properties[key], section)
		}
	}
}

func TestSystemdUnit_Verifies(t *testing.T) {
	unit := filepath.Join(t.TempDir(), "kith.service")
	// systemd-analyze requires the unit's commands to exist.
	text := strings.NewReplacer("ExecStart=kith", "ExecStart=true", "/bin/kill", "/bin/true").Replace(read(t, "kith.service"))
	if err := os.WriteFile(unit, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("missing program: systemd-analyze")
	}
	// systemd-analyze reports most problems only as warnings, and also warns about other units, so search its output
	// for this unit's name.
	if out, err := exec.Command("systemd-analyze", "verify", unit).CombinedOutput(); err != nil || strings.Contains(string(out), "kith.service") {
		t.Errorf("systemd-analyze: %v\n%s", err, out)
	}
}
