package deploy

import "github.com/ticketing-io/ticketing/deploy/bundle/collector"

// collectorHeaders returns the file with the collector's API key.
func (s *Spec) collectorHeaders() addedFile {
	return addedFile{
		name: collector.HeadersFile, secret: true, valid: collector.ValidHeaders, used: s.OTLPEndpoint != "",
		missing: "was removed, so the nodes send their traces without an API key",
		invalid: collector.HeadersFile + " is invalid: " + collector.HeadersFormat,
		stale:   "the collector may reject the node's traces",
	}
}

// changesCollector reports whether the nodes of a new bundle have another collector or API key than those of b.
func (b *Bundle) changesCollector(next *Bundle) bool {
	before, beforeErr := parseManifest(b.File(manifestFile))
	after, afterErr := parseManifest(next.File(manifestFile))
	if beforeErr != nil || afterErr != nil {
		return false
	}
	endpoint := after.Cluster.OTLPEndpoint
	hasOtherKey := endpoint != "" && before.hash(collector.HeadersFile) != after.hash(collector.HeadersFile)
	return hasOtherKey || endpoint != before.Cluster.OTLPEndpoint
}
