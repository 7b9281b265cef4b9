package checks

import (
	"os"
	"path"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"

	"github.com/ticketing-io/ticketing/deploy"
)

// The example of jobs in Kubernetes is valid, and fits the cluster that "ticketing generate init" describes.
func TestTheExampleFitsAGeneratedCluster(t *testing.T) {
	text, err := os.ReadFile("../../docs/examples/kubernetes-jobs.yaml")
	if err != nil {
		t.Fatal(err)
	}
	objects := map[string][][]byte{}
	for object := range strings.SplitSeq(string(text), "\n---\n") {
		_, kind, _ := strings.Cut(object, "\nkind: ")
		kind, _, _ = strings.Cut(kind, "\n")
		objects[kind] = append(objects[kind], []byte(object))
	}
	settings := decode[core.ConfigMap](t, objects, "ConfigMap")[0]
	job := decode[batch.Job](t, objects, "Job")[0].Spec.Template.Spec
	cronJob := decode[batch.CronJob](t, objects, "CronJob")[0].Spec
	cronPod := cronJob.JobTemplate.Spec.Template.Spec
	deployment := decode[apps.Deployment](t, objects, "Deployment")[0].Spec.Template.Spec

	b, err := deploy.Render(deploy.Spec{
		Name: "locks", Target: deploy.TargetKubernetes, Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "admin", Role: "admin"}},
		Nodes: []deploy.Node{{ID: "a", Hosts: []string{"a"}}, {ID: "b", Hosts: []string{"b"}}, {ID: "c", Hosts: []string{"c"}}},
	}, deploy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if addr := settings.Data["TICKETING_ADDR"]; !strings.Contains(string(b.File("clients/app/acquire.sh")), `="`+addr+`"`) {
		t.Errorf("the cluster has no nodes at %s", addr)
	}
	flags := "--schedule " + cronJob.Schedule + " --zone " + *cronJob.TimeZone + " "
	if !strings.Contains(strings.Join(cronPod.Containers[0].Command, " "), flags) {
		t.Errorf("the command of the CronJob lacks %s", flags)
	}
	clients := map[*core.PodSpec]core.Container{&job: job.Containers[0], &cronPod: cronPod.Containers[0], &deployment: deployment.InitContainers[0]}
	for pod, c := range clients {
		if c.EnvFrom[0].ConfigMapRef.Name != settings.Name || pod.Volumes[0].Name != c.VolumeMounts[0].Name {
			t.Errorf("%s doesn't get the settings or the files of the client: %+v", c.Name, c)
		}
		for _, name := range []string{"TICKETING_TOKEN_FILE", "TICKETING_CA"} {
			if dir, file := path.Split(settings.Data[name]); path.Clean(dir) != c.VolumeMounts[0].MountPath || b.File("clients/app/"+file) == nil {
				t.Errorf("%s: %s is not in the bundle", c.Name, settings.Data[name])
			}
		}
	}
}
