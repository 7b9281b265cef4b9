package deploy

import "testing"

func TestVerifyRequiresAServiceNameButOnlyNotesAMissingAlias(t *testing.T) {
	t.Parallel()
	ca, s := newCompany(t), specOf("a", TargetKubernetes)
	s.ClientTLS = ClientTLS{Mode: TLSOwn, CA: string(ca.root)}
	b := ca.provide(t, render(t, s, Options{}), serverCert, leaf{hosts: s.Nodes[0].Hosts[:1]}, ca.intermediate)
	r := verify(t, writeBundle(t, b), testTime)
	if !hasOnly(r.Faults, "not valid for host "+s.serviceHost(&s.Nodes[0])+",") || !hasOnly(r.Notes, "not valid for 10.0.0.1, which") {
		t.Errorf("got %v and the notes %v", r.Faults, r.Notes)
	}
}

func TestVerifyFindsAReplacedClusterCA(t *testing.T) {
	t.Parallel()
	b := render(t, specOf("a"), Options{}).with(caFile(ClusterCA, ""), newCompany(t).root)
	faults := verify(t, writeBundle(t, b), testTime).Faults
	for _, want := range []string{"it could sign further CAs", "operator.pem: x509: certificate signed by unknown authority"} {
		if !hasOnly(faults, want) {
			t.Errorf("got %v, want %q", faults, want)
		}
	}
}
