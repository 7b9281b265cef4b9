package checks

import (
	"maps"
	"slices"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"github.com/ticketing-io/ticketing/deploy"
)

func TestHTTPServiceLeadsToAllReadyPods(t *testing.T) {
	s := specOf(3, deploy.TargetKubernetes)
	s.HTTP = true
	_, dir := rendered(t, s)
	objects := build(t, dir)
	pods := decode[apps.StatefulSet](t, objects, "StatefulSet")[0].Spec.Template
	services := decode[core.Service](t, objects, "Service")
	if !slices.ContainsFunc(services, func(v core.Service) bool {
		return v.Name == s.Name+"-http" && maps.Equal(v.Spec.Selector, pods.Labels) && !v.Spec.PublishNotReadyAddresses && v.Spec.Ports[0].Port == 5227
	}) {
		t.Errorf("got %+v", services)
	}
}
