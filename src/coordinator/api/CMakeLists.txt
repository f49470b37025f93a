gradmill_library(
  USES pipeline/evaluate serving/rest coordinator/adapter
  LINK gradmill_wire_types PkgConfig::Sodium
  HOT gate.cc route.cc table_models.cc routes/site.cc
  COLD backbones.cc job_submission.cc model_data.cc preparations.cc stored_items.cc training.cc uploads.cc
       live/event_feed.cc live/metrics.cc live/timeline.cc routes/credential_metrics.cc routes/credentials.cc
       routes/data.cc routes/evaluation.cc routes/files.cc routes/job_items.cc routes/job_predictions.cc
       routes/job_table.cc routes/jobs.cc routes/models.cc routes/monitoring.cc routes/nodes.cc routes/page.cc
       routes/pretrained.cc routes/users.cc)
