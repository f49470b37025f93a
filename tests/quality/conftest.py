def pytest_addoption(parser):
    parser.addoption("--seed", type=int, default=1, help="the training seed; the bounds must hold for any seed")
