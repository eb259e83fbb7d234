package atrest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/gateway/adminapi"
	"kith.example/internal/legal"
	"kith.example/internal/monitor"
	"kith.example/storage/keyring"
)

// ProtectionSummaries explains each level of protection to the operator.
var ProtectionSummaries = map[legal.Protection]string{
	legal.NotEncrypted: "Stored data is not encrypted. To encrypt it, restore a backup with kith restore --encrypt.",
	legal.KeyOnDisk:    "Stored data is encrypted, but the key is on the data disk. Backups and buckets are protected; a copy of the whole disk is not.",
	legal.KeyElsewhere: "Stored data is encrypted, and the key is not on the data disk.",
	legal.KeySplit:     "Stored data is encrypted, and neither the data disk nor a single key holder can unlock it.",
}

// Handlers returns the endpoints of `kith encryption`, keyed by path under /admin/.
func (m *Manager) Handlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"encryption":        adminapi.JSONHandler(m.checkEncryption),
		"encryption/rotate": adminapi.JSONHandler(m.startRotation),
		"encryption/rewrap": adminapi.JSONHandler(m.rewrap),
	}
}

func (m *Manager) checkEncryption(_ string, req adminapi.EncryptionRequest) (adminapi.EncryptionStatus, error) {
	if m.DB.Keys() != nil && (req.Probe || m.holders.lastProbe.Load() == nil) {
		m.probeHolders()
	}
	status, err := m.encryptionStatus()
	if err != nil || !req.CountFiles {
		return status, err
	}
	status.PlaintextFiles, status.PlaintextBytes, err = m.CountPlaintextFiles()
	return status, err
}

// CountPlaintextFiles scans the store, and updates the privacy text.
func (m *Manager) CountPlaintextFiles() (files, bytes uint64, err error) {
	if files, bytes, err = m.PlaintextObjects(); err == nil {
		m.holders.plaintextFiles.Store(files > 0 && m.DB.Keys() != nil)
	}
	return files, bytes, err
}

// BackupWarning returns the reasons why a new backup may be unprotected or impossible to restore, or "".
func (m *Manager) BackupWarning() string {
	warning := m.KeyConfig().KeyReminder()
	for _, notice := range m.Notices() {
		warning += " " + notice.What + ". " + notice.Why
	}
	return strings.TrimSpace(warning)
}

func (m *Manager) encryptionStatus() (adminapi.EncryptionStatus, error) {
	atRest := m.AtRest()
	status := adminapi.EncryptionStatus{
		Protection: string(atRest.Protection), Summary: ProtectionSummaries[atRest.Protection], Threshold: atRest.Threshold,
		Holders: []adminapi.KeyHolder{}, Keys: []adminapi.DataKey{},
	}
	if m.DB.Keys() == nil {
		return status, nil
	}
	if atRest.PlaintextFiles {
		status.Summary += " This does not yet apply to some uploaded files."
	}
	if m.hasLeftoverKey() {
		status.Summary += " Move the previous key, " + m.Config.DefaultKeyFile() + ", off this disk."
	}
	if probe := m.holders.lastProbe.Load(); probe != nil {
		status.Holders = probe.holders
		status.Available = probe.available
		status.CheckedAt = probe.at
	}
	ids := m.DB.Keys().IDs()
	status.Rotating = len(ids) > 1
	status.KeyReminder = m.KeyConfig().KeyReminder()
	if failure := m.rotation.failure.Load(); failure != nil {
		status.RotationError = *failure
	}
	sizes := map[string]map[keyring.ID]int64{}
	for name, store := range m.Stores() {
		var err error
		if sizes[name], err = store.BytesByKey(); err != nil {
			return status, fmt.Errorf("measure the %s: %w", name, err)
		}
	}
	for i, id := range slices.Backward(ids) {
		status.Keys = append(status.Keys, adminapi.DataKey{
			ID: id.String(), Active: i == len(ids)-1, Store: sizes[MainStore][id], Index: sizes[IndexStore][id], RaftLog: sizes[LogStore][id],
		})
	}
	return status, nil
}

// Notices returns the console's warnings about key holders, unencrypted files and rotation.
func (m *Manager) Notices() (all []monitor.Notice) {
	add := func(what, why string) { all = append(all, monitor.Notice{What: what, Why: why, Page: "encryption"}) }
	if probe := m.holders.lastProbe.Load(); probe != nil {
		if probe.spare < 0 {
			add("Too few key holders are available", "The server would stay locked after a restart. Keep it running until you have "+
				"restored the holders, or replaced them with kith encryption rewrap.")
		}
		for _, h := range probe.holders {
			if h.IsFailing() {
				add("The key holder “"+h.Name+"” is unavailable", "Error: "+h.Error+".")
			}
		}
	}
	if m.holders.plaintextFiles.Load() {
		add("Some uploaded files are not encrypted", "They are also readable in backups. Run kith files check --encrypt.")
	}
	if m.holders.rewrapDue.Load() {
		add("The changed key holders are not in effect", "Run kith encryption rewrap before you restart the server.")
	}
	if failure := m.rotation.failure.Load(); failure != nil {
		add("The key rotation has not finished", "The server will retry it. Error: "+*failure+".")
	}
	return all
}

var (
	holderUpMetric = prometheus.NewDesc("kith_encryption_holder_up",
		"1 if the key holder returned its share at the last check. Offline holders are omitted.", []string{"holder"}, nil)
	spareHoldersMetric = prometheus.NewDesc("kith_encryption_spare_holders",
		"Available key holders minus the threshold. If it is negative, the server cannot restart.", nil, nil)
	dataKeysMetric = prometheus.NewDesc("kith_encryption_data_keys", "Data keys in the keyring: more than 1 during a rotation.", nil, nil)
)

// encryptionCollector reports the metrics of an encrypted node.
type encryptionCollector struct{ *Manager }

// Describe implements prometheus.Collector.
func (encryptionCollector) Describe(out chan<- *prometheus.Desc) {
	out <- holderUpMetric
	out <- spareHoldersMetric
	out <- dataKeysMetric
}

// Collect implements prometheus.Collector.
func (c encryptionCollector) Collect(out chan<- prometheus.Metric) {
	out <- prometheus.MustNewConstMetric(dataKeysMetric, prometheus.GaugeValue, float64(len(c.DB.Keys().IDs())))
	probe := c.holders.lastProbe.Load()
	if probe == nil {
		return
	}
	out <- prometheus.MustNewConstMetric(spareHoldersMetric, prometheus.GaugeValue, float64(probe.spare))
	for _, h := range probe.holders {
		if h.IsFailing() {
			out <- prometheus.MustNewConstMetric(holderUpMetric, prometheus.GaugeValue, 0, h.Name)
		} else if !h.Offline {
			out <- prometheus.MustNewConstMetric(holderUpMetric, prometheus.GaugeValue, 1, h.Name)
		}
	}
}

// KeyReminderNotices returns the console's warning about an unsaved key.
func (m *Manager) KeyReminderNotices() []monitor.Notice {
	if reminder := m.KeyConfig().KeyReminder(); reminder != "" {
		return []monitor.Notice{{What: "Save the encryption key", Why: reminder, Page: "encryption"}}
	}
	return nil
}
