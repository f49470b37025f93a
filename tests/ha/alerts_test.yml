# For `promtool test rules`. Each check lists all the alerts that fire.
rule_files: [../../deploy/helm/gradmill/files/alerts.yml]
tests:
  - name: no leader
    interval: 1m
    input_series:
      - {series: 'gradmill_nodes{state="alive"}', values: 1+0x10 stale}
    promql_expr_test:
      - {expr: &firing 'sum by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 13m}
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GradmillNoLeader"}', value: 1}

  - name: storage and credentials
    interval: 1m
    input_series:
      - {series: 'gradmill_nodes{state="alive"}', values: 1+0x60}
      - {series: 'gradmill_disk_size_bytes{instance="a"}', values: 1000+0x60}
      - {series: 'gradmill_disk_reserve_bytes{instance="a"}', values: 50+0x60}
      - {series: 'gradmill_disk_available_bytes{instance="a"}', values: 151+0x19 149+0x19 55+0x20}
      - {series: 'gradmill_store_write_failures_total{instance="a"}', values: 3+0x39 4+9x20}
      - {series: 'gradmill_credential_expiry_timestamp_seconds{instance="a"}', values: 607500+0x60}
    promql_expr_test:
      - {expr: *firing, eval_time: 19m}
      - expr: *firing
        eval_time: 39m
        exp_samples:
          - {labels: '{alertname="GradmillDiskSpaceLow", instance="a"}', value: 1}
      - expr: *firing
        eval_time: 59m
        exp_samples:
          - {labels: '{alertname="GradmillDiskSpaceLow", instance="a"}', value: 1}
          - {labels: '{alertname="GradmillDiskFull", instance="a"}', value: 1}
          - {labels: '{alertname="GradmillStoreWritesFailing", instance="a"}', value: 1}
          - {labels: '{alertname="GradmillCredentialExpiring", instance="a"}', value: 1}

  - name: nodes
    interval: 1m
    input_series:
      - {series: 'gradmill_nodes{instance="rebooted", state="alive"}', values: 2 1 1 2+0x30}
      - {series: 'gradmill_node_up{instance="rebooted"}', values: 1 0 0 1+0x30}
      - {series: 'gradmill_nodes{instance="crashed", state="alive"}', values: 2 1+0x30}
      - {series: 'gradmill_node_up{instance="crashed"}', values: 1 0+0x30}
      - {series: 'gradmill_nodes{instance="scaled down", state="alive"}', values: 2 0+0x30}
      - {series: 'gradmill_autoscaler_desired_nodes{instance="scaled down"}', values: 2 0+0x30}
      - {series: 'gradmill_jobs_waiting_for_nodes{instance="rebooted"}', values: 0 1 1 0+0x30}
      - {series: 'gradmill_nodes{instance="never started", state="alive"}', values: 0+0x30}
      - {series: 'gradmill_autoscaler_desired_nodes{instance="never started"}', values: 2+0x30}
      - {series: 'gradmill_jobs_waiting_for_nodes{instance="never started"}', values: 1+0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GradmillNodeDown", instance="crashed"}', value: 1}
          - {labels: '{alertname="GradmillNodesMissing", instance="crashed"}', value: 1}
          - {labels: '{alertname="GradmillNodesMissing", instance="never started"}', value: 1}
          - {labels: '{alertname="GradmillJobsWaitForNodes", instance="never started"}', value: 1}
