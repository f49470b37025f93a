gradmill_library(
  USES ml
  NUMERIC balance.cc completed_fits.cc curve_metric.cc decision_tuning.cc ensemble_selection.cc fit_checkpoint.cc
          fit_record.cc fit_start.cc fold_metrics.cc learner.cc member.cc portfolio.cc portfolio_model.cc resumable_fit.cc
          selection_loss.cc training_log.cc)
