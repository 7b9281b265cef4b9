# A job that only one pod at a time runs, a cron job, and a deployment whose pods migrate their database one after the other.
#
# 1. Build Ticketing's image, and "docker load" it as in install.md. Then add the program in your own Dockerfile:
#
#      COPY --from=ghcr.io/ticketing-io/ticketing:VERSION /usr/bin/ticketing /usr/bin/
#
# 2. Give the pods the client token and the CA, here those of the client "app" in the generated bundle "locks":
#
#      kubectl create secret generic ticketing --from-file=locks/clients/app
#
# 3. Replace the images and commands below with your own, and TICKETING_ADDR with the addresses of your nodes.
#    Pods of another namespace can connect if it has the label "ticketing-client: true".
apiVersion: v1
kind: ConfigMap
metadata:
  name: ticketing
data:
  TICKETING_ADDR: locks-a.locks.svc:5225,locks-b.locks.svc:5225,locks-c.locks.svc:5225
  TICKETING_TOKEN_FILE: /etc/ticketing/token
  TICKETING_CA: /etc/ticketing/ca.pem
---
# If the pod fails or its machine is lost, the lock expires, and another pod can run the job.
apiVersion: batch/v1
kind: Job
metadata:
  name: report
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: report
          image: registry.example.com/report:1.0
          command: [ticketing, run, report, --, /opt/report.sh]
          envFrom: [{configMapRef: {name: ticketing}}]
          volumeMounts: [{name: ticketing, mountPath: /etc/ticketing, readOnly: true}]
      volumes: [{name: ticketing, secret: {secretName: ticketing}}]
---
# It succeeds once a night, even if Kubernetes starts it twice, and is late if it doesn't start.
# --schedule and --zone repeat schedule and timeZone: change them together.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cleanup
spec:
  schedule: "0 4 * * *"
  timeZone: Europe/Berlin
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - name: cleanup
              image: registry.example.com/cleanup:1.0
              command: [ticketing, run, cleanup, --schedule, "0 4 * * *", --zone, Europe/Berlin, --, /opt/cleanup.sh]
              envFrom: [{configMapRef: {name: ticketing}}]
              volumeMounts: [{name: ticketing, mountPath: /etc/ticketing, readOnly: true}]
          volumes: [{name: ticketing, secret: {secretName: ticketing}}]
---
# All pods start at the same time. Each one waits for the lock, migrates the database, and starts its server.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      initContainers:
        - name: migrate
          image: registry.example.com/shop:1.0
          command: [ticketing, run, shop-migration, --, /opt/migrate.sh]
          envFrom: [{configMapRef: {name: ticketing}}]
          volumeMounts: [{name: ticketing, mountPath: /etc/ticketing, readOnly: true}]
      containers:
        - name: shop
          image: registry.example.com/shop:1.0
      volumes: [{name: ticketing, secret: {secretName: ticketing}}]
