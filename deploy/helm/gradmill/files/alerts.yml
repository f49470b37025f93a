# Prometheus alert rules for gradmill coordinators; see docs/how-to/monitor.md.
groups:
  - name: gradmill
    rules:
      - alert: GradmillNoLeader
        # A standby serves no metrics. With several clusters, repeat this rule with a selector for each.
        expr: absent(gradmill_nodes)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No coordinator serves metrics. Check the coordinators, their database and the scrape token.

      - alert: GradmillDiskSpaceLow
        expr: gradmill_disk_available_bytes - gradmill_disk_reserve_bytes < 0.1 * gradmill_disk_size_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.volume }} volume has less than 10 % left. Run gradmill gc, or enlarge it.

      - alert: GradmillDiskFull
        # Writes stop somewhat above the reserve.
        expr: gradmill_disk_available_bytes < 1.25 * gradmill_disk_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.volume }} volume is full. Delete files, jobs or models.

      - alert: GradmillStoreWritesFailing
        expr: increase(gradmill_store_write_failures_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Writes to the store have failed. Check the free space, the database and the blob store.

      - alert: GradmillNodeDown
        expr: gradmill_node_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.node }} does not respond. See gradmill node list.

      - alert: GradmillNodesMissing
        # This also covers nodes that shut down cleanly and did not come back.
        expr: |
          gradmill_nodes{state="alive"} < ignoring (state) (
            gradmill_autoscaler_desired_nodes or ignoring (state) max_over_time(gradmill_nodes{state="alive"}[1d])
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Fewer nodes are alive than the autoscaler wants or, without it, than during the last day.

      - alert: GradmillJobsWaitForNodes
        expr: gradmill_jobs_waiting_for_nodes > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Jobs are waiting, but no live node can run them. See gradmill job list.

      - alert: GradmillCredentialExpiring
        expr: gradmill_credential_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: A credential of the kind {{ $labels.kind }} expires within a week. See gradmill token list, or the Users page.
