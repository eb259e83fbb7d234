// Package deploy tests the files in the top-level deploy directory. It is in the tools module so
// that the server does not depend on the Kubernetes types.
package deploy

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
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

type manifests struct {
	config         core.ConfigMap
	clients, nodes core.Service
	budget         policy.PodDisruptionBudget
	set            apps.StatefulSet
}

// decode reads the manifests as an API server does with strict validation: no field may be unknown, doubled, or of another type.
func decode(t *testing.T) (m manifests) {
	objects := []any{&m.config, &m.clients, &m.nodes, &m.budget, &m.set}
	documents := strings.Split(read(t, "kubernetes.yaml"), "\n---\n")
	if len(documents) != len(objects) {
		t.Fatalf("%d manifests, want %d", len(documents), len(objects))
	}
	for i, document := range documents {
		text, syntax := yaml.YAMLToJSONStrict([]byte(document))
		faults, err := json.UnmarshalStrict(text, objects[i])
		if err := errors.Join(append(faults, syntax, err)...); err != nil {
			t.Fatalf("manifest %d: %v", i+1, err)
		}
	}
	return m
}

func TestManifests_MatchSchema(t *testing.T) {
	m := decode(t)
	var got []string
	for _, is := range []meta.TypeMeta{m.config.TypeMeta, m.clients.TypeMeta, m.nodes.TypeMeta, m.budget.TypeMeta, m.set.TypeMeta} {
		got = append(got, is.APIVersion+" "+is.Kind)
	}
	if want := []string{"v1 ConfigMap", "v1 Service", "v1 Service", "policy/v1 PodDisruptionBudget", "apps/v1 StatefulSet"}; !slices.Equal(got, want) {
		t.Errorf("the kinds are %q, want %q", got, want)
	}
}

func TestManifests_ReferencesResolve(t *testing.T) {
	m := decode(t)
	pod := m.set.Spec.Template
	server := pod.Spec.Containers[0]
	for _, selector := range []map[string]string{m.clients.Spec.Selector, m.nodes.Spec.Selector, m.budget.Spec.Selector.MatchLabels, m.set.Spec.Selector.MatchLabels} {
		if name := selector["app.kubernetes.io/name"]; len(selector) != 1 || name == "" || name != pod.Labels["app.kubernetes.io/name"] {
			t.Errorf("the selector %v does not find pods with %v", selector, pod.Labels)
		}
	}
	ports := []intstr.IntOrString{server.StartupProbe.HTTPGet.Port, server.LivenessProbe.HTTPGet.Port, server.ReadinessProbe.HTTPGet.Port}
	for _, p := range slices.Concat(m.clients.Spec.Ports, m.nodes.Spec.Ports) {
		ports = append(ports, p.TargetPort)
	}
	for _, port := range ports {
		if !slices.ContainsFunc(server.Ports, func(p core.ContainerPort) bool { return p.Name == port.StrVal }) {
			t.Errorf("the server has no port %s", &port)
		}
	}
	for _, mount := range slices.Concat(server.VolumeMounts, pod.Spec.InitContainers[0].VolumeMounts) {
		if mount.Name != m.set.Spec.VolumeClaimTemplates[0].Name && !slices.ContainsFunc(pod.Spec.Volumes, func(v core.Volume) bool { return v.Name == mount.Name }) {
			t.Errorf("the pod has no volume %s", mount.Name)
		}
	}
	if m.set.Spec.ServiceName != m.nodes.Name || !m.nodes.Spec.PublishNotReadyAddresses || m.set.Spec.PodManagementPolicy != apps.ParallelPodManagement {
		t.Error("nodes that are not ready cannot meet")
	}
}

func TestSystemdUnit_Verifies(t *testing.T) {
	unit := filepath.Join(t.TempDir(), "kith.service")
	text := strings.NewReplacer("/usr/local/bin/kith", "/bin/true", "/bin/kill", "/bin/true").Replace(read(t, "kith.service")) // They must be installed.
	if err := os.WriteFile(unit, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("missing program: systemd-analyze")
	}
	// Most faults are only warnings, and those of the machine's own units are printed, too.
	if out, err := exec.Command("systemd-analyze", "verify", unit).CombinedOutput(); err != nil || strings.Contains(string(out), "kith.service") {
		t.Errorf("systemd-analyze: %v\n%s", err, out)
	}
}
